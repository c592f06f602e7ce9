#!/bin/sh
# Defines functions that give a file its SELinux label. They do nothing on a host without SELinux.
#
#   has_selinux             succeeds if SELinux is enabled
#   type_of PATH            prints the type in the label of PATH
#   copy_label FORMER NEW   gives NEW and everything in it the label of FORMER, if that exists
#   settle_label PATH       gives PATH and everything in it the policy's labels, if it has only inherited its label
#
# A new file inherits the label of its directory, and a rename keeps it, whatever the policy says about the new name.
# Labels that an administrator or a container runtime set on the file or its directory are preserved.
# The functions never fail, because a user without root may not change labels and does not need to.
# Source: restorecon(8), chcon(1), customizable_types(5).

has_selinux() { command -v selinuxenabled >/dev/null 2>&1 && selinuxenabled; }
type_of() { stat -c %C -- "$1" 2>/dev/null | cut -s -d : -f 3; }
copy_label() { ! has_selinux || [ ! -e "$1" ] || chcon -R --reference="$1" -- "$2" || :; }
settle_label() {
  has_selinux && [ "$(type_of "$1")" = "$(type_of "${1%/*}/")" ] || return 0
  [ -n "$(restorecon -n -v -- "${1%/*}/" 2>/dev/null)" ] || restorecon -R -- "$1" || :
}
