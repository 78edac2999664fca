apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: hearsay
  labels: { app.kubernetes.io/name: hearsay }
spec:
  serviceName: hearsay-peers
  replicas: 3
  # After an outage, a pod that cannot start must not hold up the others. Updates still replace one pod at a time.
  podManagementPolicy: Parallel
  updateStrategy: { type: RollingUpdate }
  # Many versions of Kubernetes ignore this under `Parallel`, so the readiness probe enforces the same pause.
  minReadySeconds: 5
  selector:
    matchLabels: { app.kubernetes.io/name: hearsay }
  template:
    metadata:
      labels: { app.kubernetes.io/name: hearsay }
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: 30
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        runAsGroup: 1000
        # Lets that user write to the volume and read the secret.
        fsGroup: 1000
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: { type: RuntimeDefault }
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: { app.kubernetes.io/name: hearsay }
      containers:
        - name: hearsay
          image: hearsay
          env:
            - name: HEARSAY_NAME
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            - name: POD_NAMESPACE
              valueFrom: { fieldRef: { fieldPath: metadata.namespace } }
            # Other pods cannot resolve the bare host name, and the IP address changes at each restart.
            - name: HEARSAY_ADVERTISE
              value: $(HEARSAY_NAME).hearsay-peers.$(POD_NAMESPACE).svc:7070
            - name: HEARSAY_SEEDS
              value: hearsay-peers.$(POD_NAMESPACE).svc:7070
            # Scaling up and down to three replicas never removes one of these pods.
            - name: HEARSAY_VOTERS
              value: hearsay-0,hearsay-1,hearsay-2
            - name: HEARSAY_SECRET_FILE
              value: /etc/hearsay/secret
            - name: HEARSAY_LOG_FORMAT
              value: json
          ports:
            - { name: hearsay, containerPort: 7070 }
          readinessProbe:
            httpGet: { path: /readyz, port: hearsay }
            periodSeconds: 1
            # A restarted node passes as soon as it has read its log. It gets five seconds to catch up before the next one stops.
            successThreshold: 6
            timeoutSeconds: 2
          # A node answers this while it still reads its log, so it needs no startup probe.
          livenessProbe:
            httpGet: { path: /healthz, port: hearsay }
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          lifecycle:
            # The service needs a moment to stop sending new connections to this pod.
            preStop:
              exec: { command: [sleep, '2'] }
          resources:
            requests: { cpu: 250m, memory: 1Gi }
            # The node derives its own memory limit from this one. A CPU limit would delay its answers to its peers.
            limits: { memory: 1Gi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: data, mountPath: /data }
            # Without `subPath`, so that a changed secret reaches the running node.
            - { name: secret, mountPath: /etc/hearsay, readOnly: true }
            # For commands such as `hearsay import`. The node itself writes only to its data folder.
            - { name: tmp, mountPath: /tmp }
      volumes:
        - name: secret
          # 288 is the mode 0440: the owner and the group may read.
          secret: { secretName: hearsay, defaultMode: 288 }
        - name: tmp
          emptyDir: {}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: { storage: 5Gi }
