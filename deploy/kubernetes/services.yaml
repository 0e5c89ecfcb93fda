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
# For applications: https://licet:7001
apiVersion: v1
kind: Service
metadata: {name: licet, labels: {app: licet}}
spec:
  selector: {app: licet}
  ports:
    - {name: api, port: 7001}
