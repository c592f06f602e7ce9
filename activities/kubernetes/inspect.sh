#!/bin/sh
# Inspects the control plane components on this host. Read-only.
#
# Arguments (after the one for component-functions.sh): the components, such as kube-scheduler.
# Output: `PROGRAM runs|waits|stopped|unmanaged` for each component found; `kubelet runs` if the kubelet is running;
# `curl there` if curl is installed; `ready ANSWER` with the API server's /readyz response, if it can be queried.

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
