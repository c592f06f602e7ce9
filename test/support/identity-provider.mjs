// A real OpenID provider on loopback. Usage: node identity-provider.mjs PORT REDIRECT_URI
// Its login form accepts any password. Users such as `ada` belong to the groups listed below.
import { Provider } from 'oidc-provider'

const [port, redirect] = process.argv.slice(2)
const groups = { ada: ['sre', 'everybody'], grace: ['sre'], bob: ['auditors'], eve: ['everybody', 'leads'] }

const provider = new Provider(`http://127.0.0.1:${port}`, {
  clients: [{ client_id: 'console', client_secret: 'of the test', redirect_uris: [redirect] }],
  claims: { profile: ['preferred_username'], groups: ['groups'] },
  findAccount: (_context, sub) => ({
    accountId: sub,
    claims: () => ({ sub, preferred_username: sub, groups: groups[sub] }),
  }),
})
provider.listen(Number(port), '127.0.0.1', () => console.log('listening'))
