# yaml-language-server: $schema=../../../docs/action.schema.json
action: 1
name: rabbitmq.spare
title: see whether RabbitMQ can do without the node
description: Asks RabbitMQ whether a quorum queue or a stream would lose its quorum without the node on a host.
effect: read
inputs:
  host: { description: The host of the node }
outputs:
  spare: { type: boolean, description: All queues and streams keep their quorum without the node }
  why: { description: What RabbitMQ says if not }
run:
  - python3
  - -c
  - |
    import json, subprocess

    command = ["rabbitmq-diagnostics", "--quiet", "check_if_node_is_quorum_critical"]
    asked = subprocess.run(command, capture_output=True, text=True)
    spare = asked.returncode == 0
    print(json.dumps({"spare": spare, "why": "" if spare else (asked.stdout + asked.stderr).strip()[:2000]}))
