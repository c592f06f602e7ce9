#!/bin/sh
# Looks at the programs of the control plane on this host. Changes nothing.
#
# Arguments, after that of component-functions.sh: the programs, such as kube-scheduler.
# Output: `PROGRAM runs|waits|stopped|unmanaged` for each program that is there. The lines `kubelet runs` and `curl there`,
# if they are true. `ready ANSWER` with the answer of the API server to /readyz, if it can be asked.

. ./component-functions.sh
. ./api-request.sh

for component in "$@"; do
  pid=$(running)
  if [ -n "$(starting "$component" "$folder")" ]; then
    if [ -n "$pid" ]; then echo "$component runs"; else echo "$component waits"; fi
  elif [ -n "$(starting "$component" "$store")" ]; then echo "$component stopped"
  elif [ -n "$pid" ]; then echo "$component unmanaged"
  fi
done
[ -z "$(named kubelet)" ] || echo 'kubelet runs'
command -v curl >/dev/null 2>&1 || exit 0
echo 'curl there'
[ -n "$(starting kube-apiserver "$folder")" ] || exit 0
echo "ready $(ask /readyz 2>&1 | tr '\n' ' ' | cut -c 1-300 | sed 's/ *$//')"
