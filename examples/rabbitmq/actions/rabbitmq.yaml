# yaml-language-server: $schema=../../../docs/kind.schema.json
kind: 1
name: rabbitmq
title: RabbitMQ
member: rabbitmq.member
spare: rabbitmq.spare
findings:
  member-down:
    advice: Start it.
    runbook: rabbitmq-start-node
    inputs: { member: '${{ member }}' }
