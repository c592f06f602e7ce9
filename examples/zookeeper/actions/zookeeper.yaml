kind: 1
name: zookeeper
title: ZooKeeper
member: zookeeper.member
