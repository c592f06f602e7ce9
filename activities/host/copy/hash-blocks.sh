#!/bin/sh
# Hashes the blocks of files and caches the hashes so that unchanged files are not read again.
#
# A cache file is stamped with the time at which reading started, and is valid only while it is newer than the hashed
# file. The cache file's name includes the hashed file's inode, size and timestamps. Reading those requires `stat -c`;
# without it, the cached hashes of sealed files are not used. The name also includes the boot ID, because neither the
# cache nor the hashed file need have survived a power failure.
#
# Arguments: ROOT NAME KEPT SEALED PYTHON
#   ROOT     the directory that contains the files
#   NAME     the hash function: sha256 or blake2b512
#   KEPT     the hash cache directory
#   SEALED   the hash cache directory for sealed files (no longer written to when they were hashed)
#   PYTHON   the source code of hash-blocks.py
# Stdin: for each file, a line with its block count and a line with its path.
# Output: for each file, `file` and a line `BLOCK HASH` for each block, in any order. The last line is `end`.

. ../files/python-function.sh
. ./block-size.sh
root=$1 name=$2 kept=$3 sealed=$4 python=$5
LC_ALL=C
export LC_ALL
set -f
cd "$root" && { [ -d "$kept" ] || mkdir -p "$kept"; } || exit 1
boot=
[ ! -r /proc/sys/kernel/random/boot_id ] || read -r boot </proc/sys/kernel/random/boot_id
choose_sum() {
  if [ "$name" = blake2b512 ] && command -v b2sum >/dev/null 2>&1; then
    sum() { b2sum; }
  elif [ "$name" = sha256 ] && [ "$blocks" -eq 1 ] && command -v sha256sum >/dev/null 2>&1; then
    # openssl hashes faster, but takes longer to start.
    sum() { sha256sum; }
  elif [ "$(openssl dgst "-$name" -r </dev/null 2>/dev/null | wc -c)" -gt 64 ]; then
    sum() { openssl dgst "-$name" -r; }
  elif command -v sha256sum >/dev/null 2>&1; then
    sum() { sha256sum; }
  else
    sum() { shasum -a 256; }
  fi
}
some() {
  [ "$blocks" -gt 1 ] && in_python "$python" "$name" "./$path" "$block_bytes" "$1" "$blocks" "$processes" && return
  choose_sum
  block=$1
  while [ "$block" -lt "$blocks" ]; do
    found=$(dd if="./$path" bs="$piece_bytes" skip=$((block * block_pieces)) count="$block_pieces" 2>/dev/null | sum)
    echo "$block ${found%% *}"
    block=$((block + processes))
  done
}
while read -r blocks && IFS= read -r path; do
  echo file
  [ -f "./$path" ] || continue
  stamp=$(stat -c %i-%s-%Y-%Z "./$path" 2>/dev/null)
  hashes=$sealed/$path.$name.$boot.$stamp
  # shellcheck disable=SC3013 # dash, bash and busybox have -nt, and POSIX has it since 2024.
  [ -n "$stamp" ] && [ "$hashes" -nt "./$path" ] || hashes=$kept/$path.$name.$boot.$stamp
  # shellcheck disable=SC3013 # dash, bash and busybox have -nt, and POSIX has it since 2024.
  if [ ! "$hashes" -nt "./$path" ]; then
    : >"$kept/began.$$"
    first=0 processes=$((blocks > 16 ? 4 : 2))
    {
      while [ "$first" -lt "$processes" ] && [ "$first" -lt "$blocks" ]; do
        some "$first" &
        first=$((first + 1))
      done
      wait
    } >"$kept/new.$$"
    touch -r "$kept/began.$$" "$kept/new.$$"
    { [ -d "${hashes%/*}" ] || mkdir -p "${hashes%/*}"; } && mv -f "$kept/new.$$" "$hashes" || exit 1
  fi
  cat "$hashes"
done
echo end
