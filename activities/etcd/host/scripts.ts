import { placeFunctions } from '../../host/inspect/place-functions.ts'
import { skipNonData } from '../../host/files/places.ts'
import { ownerFunction } from '../../host/files/shell-functions.ts'
import { shellScript } from '../../common/shell-script.ts'

/** The shell function `newest_in DIRECTORY` sets `newest` to the newest segment of a write-ahead log, or to "". */
export const newestSegment = String.raw`
newest_in() {
  newest=
  for segment in "$1"/*.wal; do [ -f "$segment" ] && newest=$segment; done
}
`

export const giveFunction = shellScript('etcd/host/give-function.sh')

export const prepareFunction = shellScript('etcd/host/prepare-function.sh')

/** A file in a copy inside a fixed directory. It exists while the entries are partly in the one and partly in the other. */
export const movingMark = '.quorate-moving'

/**
 * Shell functions that move data between a directory and a copy of it. Both continue an interrupted move in either
 * direction. The entries of a fixed directory move one by one. `member` is in place for as long as any entry is, and
 * what is in place of a log is always its newest segments, so etcd never finds a log that ends too early.
 *
 *   take_out DIR COPY
 *   put_in COPY DIR
 *   is_unfinished COPY
 */
export const moveFunctions = String.raw`${placeFunctions}${ownerFunction}
is_unfinished() { [ -e "$1/${movingMark}" ] || ! holds_data "$1"; }
copy_rights() {
  [ "$(id -u)" -ne 0 ] || chown "$(owner_of "$1/.")" "$2/." || exit 81
  chmod "$(stat -c %a "$1/." 2>/dev/null || stat -f %Lp "$1/.")" "$2/." 2>/dev/null || [ -w "$2" ] || exit 81
}
move_entry() {
  is_data "$1" || return 0
  ! is_data "$2/${'$'}{1##*/}" || { echo "both $1 and $2/${'$'}{1##*/} exist" >&2; exit 81; }
  mv "$1" "$2/" || exit 81
}
replace_empty() { { [ ! -d "$2" ] || rmdir "$2"; } && mv "$1" "$2" || exit 81; }
take_out() {
  [ -d "$1" ] || return 0
  [ "${'$'}{2%/*}" = "$1" ] || { replace_empty "$1" "$2"; return; }
  mkdir -p -m 0700 "$2" && : >"$2/${movingMark}" || exit 81
  copy_rights "$1" "$2"
  for entry in "$1"/* "$1"/.*; do [ "$entry" = "$1/member" ] || move_entry "$entry" "$2"; done
  move_entry "$1/member" "$2"
  rm -f "$2/${movingMark}" || exit 81
}
put_in() {
  [ -d "$1" ] || return 0
  if [ "${'$'}{1%/*}" != "$2" ]; then
    if holds_data "$1" || ! holds_data "$2"; then replace_empty "$1" "$2"; else rmdir "$1" || exit 81; fi
    return
  fi
  source=$1 target=$2
  if holds_data "$source"; then
    : >"$source/${movingMark}" || exit 81
    copy_rights "$source" "$target"
    move_entry "$source/member" "$target"
    set --
    for entry in "$source"/* "$source"/.*; do set -- "$entry" "$@"; done
    for entry; do move_entry "$entry" "$target"; done
  fi
  rm -f "$source/${movingMark}" && rmdir "$source" || exit 81
}
`

/** The beginning of the scripts below. Their arguments are those of `moveWords`. */
const beginning = String.raw`${moveFunctions}
data=$1 log=$2 suffix=$3 note=$4
refuse() { echo "$2" >&2; exit 80; }
`

const checkMovable = shellScript('etcd/host/check-movable.sh')

/** Changes nothing. Exits with 80 unless data can be moved out of the directories and into them. */
export const movableScript = `${beginning}${checkMovable}`

/** Sets a data directory aside under a name with the current time, and prints that name. Deletes the note. */
export const setAsideScript = String.raw`${beginning}
prefix=$suffix
suffix=$prefix$(date -u +%Y%m%dT%H%M%SZ)
# An interrupted try has chosen the time already.
for half in "$data/$prefix"*; do [ ! -d "$half" ] || ! is_unfinished "$half" || suffix=${'$'}{half##*/}; done
if [ -n "$log" ]; then
  for half in "$log$prefix"* "$log/$prefix"*; do
    [ ! -d "$half" ] || find_kept "$data" "$prefix${'$'}{half##*"$prefix"}" || suffix=$prefix${'$'}{half##*"$prefix"}
  done
  [ ! -e "$log" ] || [ -e "$data" ] || mkdir "$data" || exit 81
fi
[ -z "$note" ] || rm -f -- "$note" || exit 81
[ -z "$log" ] || take_out "$log" "$(stem_of "$log")$suffix"
aside=$(stem_of "$data")$suffix
take_out "$data" "$aside"
printf '%s\n' "$aside"
`

/**
 * Puts the copies with the suffix in place, the log first. A copy beside a fixed directory may be on another file
 * system, so it first becomes a copy inside.
 */
const putInBoth = String.raw`
for part in ${'$'}{log:+"$log"} "$data"; do
  if [ -d "$part$suffix" ] && is_fixed "$part"; then
    if [ ! -d "$part/$suffix" ]; then
      rm -rf "$part/.quorate.part" && cp -Rp "$part$suffix" "$part/.quorate.part" && sync &&
        mv "$part/.quorate.part" "$part/$suffix" || { rm -rf "$part/.quorate.part"; exit 81; }
    fi
    rm -rf "$part$suffix" || exit 81
  fi
  ! find_kept "$part" "$suffix" || put_in "$kept_dir" "$part"
done
`

/** The note of an activation has the suffix. It tells that the data in place is the copy. */
const checkFree = String.raw`
for part in "$data" ${'$'}{log:+"$log"}; do
  holds_data "$part" || continue
  if find_kept "$part" "$suffix"; then ! is_unfinished "$kept_dir" || continue
  elif [ -z "$note" ] || [ "$(cat "$note" 2>/dev/null)" = "$suffix" ]; then continue; fi
  refuse data-directory-free "$part already exists and is not empty: set it aside first"
done
`

/** Changes nothing. Exits with 80 if other data is in the place of the copy. */
export const freeScript = `${beginning}${checkFree}`

/** Puts a directory back that was set aside. */
export const putBackScript = `${beginning}${checkFree}${putInBoth}`

const checkVerified = String.raw`
find_kept "$data" "$suffix" || { holds_data "$data" && [ "$(cat "$note" 2>/dev/null)" = "$suffix" ]; } ||
  refuse copy-verified "there is no $(stem_of "$data")$suffix: copy the data first"
for part in "$data" ${'$'}{log:+"$log"}; do
  ! find_kept "$part" "$suffix" || [ ! -e "$kept_dir/.quorate-incoming" ] ||
    refuse copy-verified "the copy in $kept_dir was never verified: copy it again with exact"
done
`

/** Changes nothing. Exits with 80 unless there is a verified copy, or it is in place. */
export const verifiedScript = `${beginning}${checkVerified}`

/** Puts a verified copy in place, and writes the note. */
export const activateScript = String.raw`${beginning}${checkVerified}${checkFree}
(umask 077; printf '%s\n' "$suffix" >"$note") || exit 81
${putInBoth}`

/** Takes back what `activateScript` has done, deletes the note, and prints the path of the copy. */
export const deactivateScript = String.raw`${beginning}
for part in ${'$'}{log:+"$log"} "$data"; do
  if find_kept "$part" "$suffix"; then
    [ -e "$kept_dir/.quorate-incoming" ] || ! is_unfinished "$kept_dir" || take_out "$part" "$kept_dir"
  elif holds_data "$part"; then take_out "$part" "$(stem_of "$part")$suffix"; fi
done
rm -f -- "$note"
! find_kept "$data" "$suffix" || printf '%s\n' "$kept_dir"
`

/**
 * Prints `DIGEST  ./NAME` for each file in some directories, sorted by name. Arguments: directories without common file
 * names.
 */
export const digestsScript = String.raw`
if command -v sha256sum >/dev/null 2>&1; then digest='sha256sum'
elif command -v shasum >/dev/null 2>&1; then digest='shasum -a 256'
else digest='openssl dgst -sha256 -r'; fi
for directory; do
  cd -- "$directory" || exit 1
  find . ${skipNonData} -type f -exec $digest {} + | LC_ALL=C sort -k 2
done
`
