# yaml-language-server: $schema=../../../docs/action.schema.json
action: 1
name: rabbitmq.spare
title: check that the node can be stopped safely
description: Checks whether any quorum queue or stream would lose quorum without the node on a host.
effect: read
inputs:
  host: { description: The node's host }
outputs:
  spare: { type: boolean, description: All queues and streams maintain quorum without the node }
  why: { description: The reason that RabbitMQ reports if a queue or stream would lose quorum }
run:
  - python3
  - -c
  - |
    import json, subprocess

    command = ["rabbitmq-diagnostics", "--quiet", "check_if_node_is_quorum_critical"]
    asked = subprocess.run(command, capture_output=True, text=True)
    spare = asked.returncode == 0
    print(json.dumps({"spare": spare, "why": "" if spare else (asked.stdout + asked.stderr).strip()[:2000]}))
