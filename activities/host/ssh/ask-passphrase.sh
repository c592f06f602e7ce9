#!/bin/sh
# Answers ssh when it asks for the passphrase of a key or the PIN of a hardware key, and refuses all other questions.
#
# Arguments: QUESTION
# Environment: $QUORATE_SSH_PASSPHRASE
# Source: ssh(1), SSH_ASKPASS.

case $1 in
'Enter passphrase for '* | 'Enter PIN for '*) printf '%s\n' "$QUORATE_SSH_PASSPHRASE" ;;
*) exit 1 ;;
esac
