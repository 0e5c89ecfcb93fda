apiVersion: v1
kind: Service
metadata: {name: licet-nodes, labels: {app: licet}}
spec:
  clusterIP: None
  publishNotReadyAddresses: true   # nodes must find each other before any is ready
  selector: {app: licet}
  ports:
    - {name: api, port: 7001}
    - {name: node, port: 7101}
---
# The cluster's public address: https://licet.NAMESPACE.svc:7001. It leads only to pods that are ready.
apiVersion: v1
kind: Service
metadata: {name: licet, labels: {app: licet}}
spec:
  selector: {app: licet}
  ports:
    - {name: api, port: 7001}
