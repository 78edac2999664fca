# Draining machines stops one node at a time, so the voters keep their quorum.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: hearsay
  labels: { app.kubernetes.io/name: hearsay }
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { app.kubernetes.io/name: hearsay }
