# yaml-language-server: $schema=../../../docs/action.schema.json
action: 1
name: rabbitmq.member
title: check node health
description: Reports whether the RabbitMQ node on a host is serving clients, and if not, why.
effect: read
inputs:
  host: { description: The node's host }
outputs:
  healthy: { type: boolean, description: The node is serving clients }
  down: { type: boolean, description: RabbitMQ is confirmed to be stopped }
  why: { description: Why the node is not serving clients }
  version: { description: The RabbitMQ version }
run:
  - python3
  - -c
  - |
    import json, os, subprocess

    def problem(node, status):
        if node not in status["running_nodes"]:
            return "RabbitMQ is not running"
        if status["maintenance_status"].get(node) != "not under maintenance":
            return "it is in maintenance mode"
        if status["partitions"].get(node):
            return "it lost the connection to " + ", ".join(status["partitions"][node])
        if any(alarm.get("node") == node for alarm in status["alarms"]):
            return "it has an active alarm and is not accepting messages"
        return ""

    node = "rabbit@" + os.uname().nodename.split(".")[0]
    command = ["rabbitmqctl", "--quiet", "--timeout", "10", "--formatter", "json", "cluster_status"]
    asked = subprocess.run(command, capture_output=True, text=True)
    status = json.loads(asked.stdout) if asked.returncode == 0 else None
    why = problem(node, status) if status else "RabbitMQ is not responding"
    version = status["versions"].get(node, {}).get("rabbitmq_version", "") if status else ""
    # A node that has an alarm, is in maintenance mode or is unresponsive still holds its queue replicas.
    unit = ["systemctl", "show", "--value", "--property", "ActiveState", "rabbitmq-server.service"]
    stopped = subprocess.run(unit, capture_output=True, text=True).stdout.strip() in ("inactive", "failed")
    down = node not in status["running_nodes"] if status else stopped
    print(json.dumps({"healthy": why == "", "down": down, "why": why, "version": version}))
