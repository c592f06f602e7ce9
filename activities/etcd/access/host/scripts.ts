import { skipNonData } from './places.ts'
import { shellScript } from '../../../common/shell-script.ts'

// These scripts take the arguments that `moveWords` returns.
export const movableScript = shellScript('etcd/access/host/check-movable.sh')
export const freeScript = shellScript('etcd/access/host/check-free.sh')
export const verifiedScript = shellScript('etcd/access/host/check-verified.sh')
export const setAsideScript = shellScript('etcd/access/host/set-aside.sh')
export const putBackScript = shellScript('etcd/access/host/put-back.sh')
export const activateScript = shellScript('etcd/access/host/activate.sh')
export const deactivateScript = shellScript('etcd/access/host/deactivate.sh')

/**
 * Prints `DIGEST  ./NAME` for each file in the given directories, sorted by name. The directories must not have any
 * file names in common.
 */
export const digestsScript = String.raw`
if command -v sha256sum >/dev/null 2>&1; then digest='sha256sum'
elif command -v shasum >/dev/null 2>&1; then digest='shasum -a 256'
else digest='openssl dgst -sha256 -r'; fi
for directory; do
  cd -- "$directory" || exit 1
  sums=$(find . ${skipNonData} -type f -exec $digest {} +) || exit 1
  printf '%s\n' "$sums" | LC_ALL=C sort -k 2
done
`
