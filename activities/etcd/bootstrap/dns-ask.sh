#!/bin/sh
# Argument: a query in hex. Sends it to the host's name servers, one after another, with bash, python3 or perl. Prints the
# first answer in hex.

# bash would send a datagram for each line, so dd collects the whole query first.
ask() {
  if command -v bash >/dev/null 2>&1; then
    timeout 5 bash -c 'exec 3<>"/dev/udp/$0/53" && printf "$1" | dd ibs=1 obs=65535 >&3 2>/dev/null && dd bs=65535 count=1 <&3 2>/dev/null | od -An -v -tx1' \
      "$1" "$(printf %s "$2" | sed 's/../\\x&/g')"
  elif command -v python3 >/dev/null 2>&1; then
    python3 -c 'import socket, sys
family = socket.AF_INET6 if ":" in sys.argv[1] else socket.AF_INET
s = socket.socket(family, socket.SOCK_DGRAM); s.settimeout(5)
s.sendto(bytes.fromhex(sys.argv[2]), (sys.argv[1], 53)); print(s.recv(65535).hex())' "$1" "$2"
  elif command -v perl >/dev/null 2>&1; then
    perl -MIO::Socket::IP -e 'my $s = IO::Socket::IP->new(PeerHost => $ARGV[0], PeerPort => 53, Proto => "udp") or exit 1;
alarm 5; $s->send(pack "H*", $ARGV[1]); $s->recv(my $b, 65535); print unpack "H*", $b' "$1" "$2"
  else return 77; fi
}
servers=$(sed -n 's/^[[:space:]]*nameserver[[:space:]]\{1,\}\([^[:space:]]*\).*/\1/p' /etc/resolv.conf 2>/dev/null)
[ -n "$servers" ] || servers=127.0.0.1
for server in $servers; do
  answer=$(ask "$server" "$1" 2>/dev/null)
  [ $? -ne 77 ] || { echo 'no program can send a datagram: install bash, python3 or perl' >&2; exit 77; }
  [ -z "$answer" ] || { printf '%s\n' "$answer"; exit 0; }
done
echo "no name server answers (/etc/resolv.conf names" $servers")" >&2
exit 1
