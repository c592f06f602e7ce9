apiVersion: v2
name: quorate
description: Quorate workers. Do not run them on the Kubernetes cluster whose etcd they manage.
version: 0.1.0
