#!/bin/sh
# Defines a function that reads the authentication settings from a few pages of a snapshot or a member's database.
#
#   read_auth FILE   prints `auth ENABLED REVISION users NAME:CHECKSUM…`, or nothing if the file cannot be understood
#
# NAME is in hex. CHECKSUM is that of the password's salted hash, which does not leave the host. With more than 300
# users, the line ends after REVISION. The function overwrites `auth_last` and `auth_now`.
#
# Source: bbolt, `Meta`, `Page`, `InBucket` and the page elements in internal/common; etcd 3.4 to 3.7, the buckets
# `auth` and `authUsers`, and `User` in authpb/auth.proto.

# shellcheck disable=SC2016 # The shell that awk starts expands the variable.
auth_program='
function load(from, bytes,   at, command, line, words, count, i) {
  at = top + 0
  command = sprintf("od -An -v -tu1 -j%.0f -N%.0f \"$auth_file\"", from, bytes)
  while ((command | getline line) > 0) {
    count = split(line, words, " ")
    for (i = 1; i <= count; i++) byte[top++] = words[i] + 0
  }
  close(command)
  if (top != at + bytes || top > 1000000) exit 1
  return at
}
function number(at, bytes,   n) { for (n = 0; bytes-- > 0; ) n = n * 256 + byte[at + bytes]; return n }
function text(at, bytes, format,   s) { for (s = ""; bytes-- > 0; ) s = s sprintf(format, byte[at++]); return s }
function page(id,   at, more) {
  at = load(id * size, size)
  more = number(at + 12, 4)
  if (number(at, 8) != id || more > 64) exit 1
  if (more > 0) load((id + 1) * size, more * size)
  return at
}
function walk(at, bucket,   kind, left, element, key, bytes) {
  kind = number(at + 8, 2)
  if (kind != 1 && kind != 2) exit 1
  element = at + 16
  for (left = number(at + 10, 2); left > 0 && users <= 300; left--) {
    if (kind == 1) walk(page(number(element + 8, 8)), bucket)
    else {
      key = element + number(element + 4, 4)
      bytes = number(element + 8, 4)
      if (key + bytes + number(element + 12, 4) > top) exit 1
      visit(bucket, key, bytes, key + bytes, key + bytes + number(element + 12, 4))
    }
    element += 16
  }
}
function visit(bucket, key, bytes, at, end,   name, sum) {
  name = text(key, bytes, "%c")
  if (bucket == "" && (name == "auth" || name == "authUsers")) {
    buckets++
    walk(number(at, 8) ? page(number(at, 8)) : at + 16, name)
  } else if (bucket == "auth" && name == "authEnabled") enabled = byte[at]
  else if (bucket == "auth" && name == "authRevision") while (at < end) revision = revision * 256 + byte[at++]
  else if (bucket == "authUsers") {
    for (at++; byte[at] > 127; ) at++
    at += 1 + bytes
    if (at < end && byte[at] == 18)
      for (end = at + 2 + byte[at + 1]; at < end; ) sum = (sum * 257 + byte[at++]) % 2147483647
    list = list sprintf(" %s:%.0f", text(key, bytes, "%02x"), sum)
    users++
  }
}
BEGIN {
  meta = load(0, 72)
  size = number(meta + 24, 4)
  if (text(meta + 16, 4, "%02x") != "edda0ced" || size > 65536) exit 1
  other = load(size, 72)
  if (number(other + 64, 8) > number(meta + 64, 8)) meta = other
  walk(page(number(meta + 32, 8)), "")
  if (buckets == 2) printf "auth %d %.0f%s\n", enabled, revision, (users > 300 ? "" : " users" list)
}'

# A running etcd can reuse a page while it is being read, so two reads in a row must agree.
read_auth() {
  auth_last=
  for _ in 1 2 3 4 5; do
    auth_now=$(auth_file=$1 LC_ALL=C awk "$auth_program" </dev/null 2>/dev/null) || auth_now=
    if [ -n "$auth_now" ] && [ "$auth_now" = "$auth_last" ]; then
      printf '%s\n' "$auth_now"
      break
    fi
    auth_last=$auth_now
  done
}
