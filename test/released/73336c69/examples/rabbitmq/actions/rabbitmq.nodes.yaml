# yaml-language-server: $schema=../../../docs/action.schema.json
action: 1
name: rabbitmq.nodes
title: list the RabbitMQ nodes
description: Lists the nodes of the cluster, as seen by the node on a host.
effect: read
inputs:
  host: { description: The node's host }
outputs:
  self: { description: The name of the node on the host }
  all: { type: [string], description: The names of all nodes }
  running: { type: [string], description: The names of the running nodes }
run:
  - python3
  - -c
  - |
    import json, os, subprocess

    command = ["rabbitmqctl", "--quiet", "--timeout", "10", "--formatter", "json", "cluster_status"]
    status = json.loads(subprocess.run(command, check=True, stdout=subprocess.PIPE).stdout)
    node = "rabbit@" + os.uname().nodename.split(".")[0]
    print(json.dumps({"self": node, "all": status["disk_nodes"], "running": status["running_nodes"]}))
