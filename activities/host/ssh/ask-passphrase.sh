#!/bin/sh
# Answers ssh's prompt for a key passphrase or a hardware key PIN, and refuses all other prompts.
#
# Arguments: QUESTION
# Environment: $QUORATE_SSH_PASSPHRASE
# Source: ssh(1), SSH_ASKPASS.

case $1 in
'Enter passphrase for '* | 'Enter PIN for '*) printf '%s\n' "$QUORATE_SSH_PASSPHRASE" ;;
*) exit 1 ;;
esac
