# For the nodes: gives each pod a DNS name, and resolves to all of them.
apiVersion: v1
kind: Service
metadata:
  name: hearsay-peers
  labels: { app.kubernetes.io/name: hearsay }
spec:
  clusterIP: None
  # A new node becomes ready only after it has found the others.
  publishNotReadyAddresses: true
  selector: { app.kubernetes.io/name: hearsay }
  ports:
    - { name: hearsay, port: 7070, targetPort: hearsay }
---
# For clients: leads to a node that is ready.
apiVersion: v1
kind: Service
metadata:
  name: hearsay
  labels: { app.kubernetes.io/name: hearsay }
spec:
  selector: { app.kubernetes.io/name: hearsay }
  ports:
    - { name: hearsay, port: 7070, targetPort: hearsay }
