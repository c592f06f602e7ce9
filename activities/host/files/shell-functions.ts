/** Shell function `digest`: prints the SHA-256 of stdin in hex. It prefers openssl, which is the fastest. */
export const digestFunction = String.raw`
if [ "$(openssl dgst -sha256 -r </dev/null 2>/dev/null | wc -c)" -gt 64 ]; then digest() { openssl dgst -sha256 -r | cut -c 1-64; }
elif command -v sha256sum >/dev/null 2>&1; then digest() { sha256sum | cut -c 1-64; }
else digest() { shasum -a 256 | cut -c 1-64; }; fi
`

/**
 * Shell function `in_python PROGRAM ARGUMENTS`, for work that takes the shell many processes. It fails if the host has no
 * Python, and the caller then does the work itself. It is only for Linux, because macOS would offer to install Python.
 */
export const pythonFunction = String.raw`
in_python() { [ -d /proc/self ] && python3 -I -S -c "$@" </dev/null 2>/dev/null; }
`

/** Shell function `free_kib DIRECTORY`: prints the free space of a directory's disk in KiB. */
export const freeFunction = String.raw`
free_kib() { df -Pk "$1" | awk 'NR > 1 { for (i = 2; i <= NF; i++) if ($i ~ /^[0-9]+%$/) { print $(i - 1); exit } }'; }
`

/** Shell function `owner_of FILE`: prints the numeric `USER:GROUP` of a file. */
export const ownerFunction = String.raw`
owner_of() { ls -ldnL "$1" | { read -r _ _ user group _; echo "$user:$group"; }; }
`

/** Replaces the characters that file names and shell patterns should not contain. */
export function plainName(name: string): string {
  return name.replace(/[^A-Za-z0-9._-]/g, '_')
}
