action: 1
name: zookeeper.member
title: check server health
description: Asks a server for its role with srvr, the four-letter command that ZooKeeper allows by default.
effect: read
inputs:
  host: { description: The server's host }
outputs:
  healthy: { type: boolean, description: The server is part of a quorum }
  leader: { type: boolean, description: The server is the leader }
  down: { type: boolean, description: The server is known to be stopped }
  why: { description: Why the server is not healthy }
run: |
  mode=$(echo srvr | curl --silent --max-time 5 telnet://127.0.0.1:2181 | sed -n 's/^Mode: //p') || true
  state=$(systemctl show --value --property ActiveState zookeeper)
  case $mode/$state in
    leader/*) echo '{"healthy": true, "leader": true, "down": false, "why": ""}' ;;
    follower/*) echo '{"healthy": true, "leader": false, "down": false, "why": ""}' ;;
    /inactive | /failed) echo '{"healthy": false, "leader": false, "down": true, "why": "it is stopped"}' ;;
    *) echo '{"healthy": false, "leader": false, "down": false, "why": "it neither leads nor follows"}' ;;
  esac
