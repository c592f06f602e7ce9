# yaml-language-server: $schema=../../../docs/action.schema.json
action: 1
name: rabbitmq.member
title: see how the node is
description: Says whether the RabbitMQ node on a host serves clients, and if not, why.
effect: read
inputs:
  host: { description: The host of the node }
outputs:
  healthy: { type: boolean, description: The node serves clients }
  down: { type: boolean, description: RabbitMQ certainly does not run }
  why: { description: Why it does not }
  version: { description: The version of RabbitMQ }
run:
  - python3
  - -c
  - |
    import json, os, subprocess

    def problem(node, status):
        if node not in status["running_nodes"]:
            return "RabbitMQ does not run"
        if status["maintenance_status"].get(node) != "not under maintenance":
            return "it is in maintenance mode"
        if status["partitions"].get(node):
            return "it lost the connection to " + ", ".join(status["partitions"][node])
        if any(alarm.get("node") == node for alarm in status["alarms"]):
            return "it has an alarm, so it accepts no messages"
        return ""

    node = "rabbit@" + os.uname().nodename.split(".")[0]
    command = ["rabbitmqctl", "--quiet", "--timeout", "10", "--formatter", "json", "cluster_status"]
    asked = subprocess.run(command, capture_output=True, text=True)
    status = json.loads(asked.stdout) if asked.returncode == 0 else None
    why = problem(node, status) if status else "RabbitMQ does not answer"
    version = status["versions"].get(node, {}).get("rabbitmq_version", "") if status else ""
    # A node with an alarm, in maintenance or without an answer still holds the replicas of its queues.
    unit = ["systemctl", "show", "--value", "--property", "ActiveState", "rabbitmq-server.service"]
    stopped = subprocess.run(unit, capture_output=True, text=True).stdout.strip() in ("inactive", "failed")
    down = node not in status["running_nodes"] if status else stopped
    print(json.dumps({"healthy": why == "", "down": down, "why": why, "version": version}))
