/**
 * The error messages from etcd 3.4 to 3.7 that Quorate recognizes in responses and logs. The first match wins.
 * Messages that appear only when etcd exits are in managers/known-exits.ts.
 */
export const etcdMessages = [
  // etcdserver/server.go, when the peers reject a member.
  ['permanently removed from the cluster', 'permanentlyRemoved'],
  ['data-dir used by this member must be removed', 'permanentlyRemoved'],
  // api/v3rpc/rpctypes/error.go
  ['not enough started members', 'notEnoughStartedMembers'],
  ['unhealthy cluster', 'unhealthyCluster'],
  ['member not found', 'memberNotFound'],
  ['member ID already exist', 'memberExists'],
  ['Peer URLs already exists', 'peerUrlExists'],
  ['can only promote a learner member which is in sync', 'learnerNotInSync'],
  ['can only promote a learner', 'notALearner'],
  ['too many learner members', 'tooManyLearners'],
  ['rpc not supported for learner', 'askedALearner'],
  ['bad leader transferee', 'badTransferee'],
  ['not leader', 'notLeader'],
  ['leader changed', 'leaderChanged'],
  ['no leader', 'noLeader'],
  ['request timed out', 'timedOut'],
  ['server stopped', 'stopped'],
  ['database space exceeded', 'noSpace'],
  ['corrupt cluster', 'corrupt'],
  ['required revision has been compacted', 'compacted'],
  ['required revision is a future revision', 'futureRevision'],
  ['lease not found', 'leaseNotFound'],
  ['lease already exists', 'leaseExists'],
  ['authentication is not enabled', 'authNotEnabled'],
  ['too many requests', 'tooManyRequests'],
  ['permission denied', 'permissionDenied'],
  ['user name is empty', 'notAuthenticated'],
  ['invalid auth token', 'tokenInvalid'],
  ['revision of auth store is old', 'tokenInvalid'],
  ['authentication failed', 'wrongPassword'],
  // `IsAdminPermitted` in auth/store.go, if the name in a client certificate is not a user.
  ['auth: user not found', 'permissionDenied'],
  ['user name not found', 'permissionDenied'],
  // The client itself: stream-decoder.ts of @grpc/grpc-js.
  ['Received message larger than max', 'answerTooLarge'],
  // The server log: rafthttp, membership/cluster.go, and go.etcd.io/raft.
  ['cluster ID mismatch', 'clusterIdMismatch'],
  ['member count is unequal', 'unmatchedMembership'],
  ['unmatched member while checking PeerURLs', 'unmatchedMembership'],
  ['is out of range [lastIndex', 'staleData'],
  ['failed to update; member unknown', 'mixedData'],
  ['removed all voters', 'noVoterLeft'],
  ['to mismatch member', 'foreignData'],
  // Go's crypto/tls and crypto/x509 on the server side; Node, OpenSSL and gRPC on the client side.
  ['certificate has expired', 'certificateExpired'],
  ['certificate is not yet valid', 'certificateExpired'],
  ['alert certificate expired', 'certificateRefused'],
  ['alert certificate required', 'certificateWanted'],
  ["client didn't provide a certificate", 'certificateWanted'],
  ['alert bad certificate', 'certificateRefused'],
  ['alert unsupported certificate', 'certificateRefused'],
  ['alert unknown ca', 'certificateRefused'],
  ['tls: bad certificate', 'certificateRefused'],
  ['unable to verify the first certificate', 'unknownAuthority'],
  ['unable to get local issuer certificate', 'unknownAuthority'],
  ['unable to get issuer certificate', 'unknownAuthority'],
  ['self-signed certificate', 'unknownAuthority'],
  ['certificate signed by unknown authority', 'unknownAuthority'],
  ["does not match certificate's altnames", 'nameNotInCertificate'],
  ['certificate is valid for', 'nameNotInCertificate'],
  ["doesn't contain any IP SANs", 'nameNotInCertificate'],
  ['does not match any of DNSNames', 'nameNotInCertificate'],
  ['certificate specifies an incompatible key usage', 'certificateUnusable'],
  ['unsuitable certificate purpose', 'certificateUnusable'],
  ['private key does not match public key', 'certificateUnusable'],
  ['first record does not look like a TLS handshake', 'notTls'],
  ['disconnected before secure TLS connection', 'notTls'],
  ['TLS: wrong version number', 'notTls'],
  ['HTTP request to an HTTPS server', 'notTls'],
  ['Failed to connect', 'notTls'],
  ['TLS: ', 'tlsBroken'],
] as const

/** Returns a pattern for the messages with these codes. */
export function messagePattern(...codes: readonly (typeof etcdMessages)[number][1][]): RegExp {
  const phrases = etcdMessages.filter(([, code]) => codes.includes(code)).map(([phrase]) => phrase)
  return new RegExp(phrases.map((phrase) => phrase.replace(/[^\w ]/g, '\\$&')).join('|'))
}
