# yaml-language-server: $schema=../../../docs/kind.schema.json
kind: 1
name: redis
title: Redis with Sentinel
rule: primary
member: redis.member
spare: redis.spare
