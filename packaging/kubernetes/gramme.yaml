# A Gramme cluster with TLS and the user admin. It needs the Secret `gramme`; see docs/containers.md.
apiVersion: v1
kind: Service
metadata:
  name: gramme-nodes
  labels:
    app.kubernetes.io/name: gramme
spec:
  # Gives each pod a stable DNS name. Nodes must find each other before they can become ready.
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: gramme
  ports:
    - {name: peer, port: 7390, targetPort: peer}
    - {name: redis, port: 7379, targetPort: redis}
    - {name: http, port: 7370, targetPort: http}
---
apiVersion: v1
kind: Service
metadata:
  name: gramme
  labels:
    app.kubernetes.io/name: gramme
spec:
  selector:
    app.kubernetes.io/name: gramme
  ports:
    - {name: redis, port: 7379, targetPort: redis}
    - {name: redis-cluster, port: 7380, targetPort: redis-cluster}
    - {name: http, port: 7370, targetPort: http}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: gramme
  labels:
    app.kubernetes.io/name: gramme
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: gramme
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: gramme
  labels:
    app.kubernetes.io/name: gramme
spec:
  replicas: 3
  serviceName: gramme-nodes
  # One node alone has no quorum, so an ordered start would never get past the first pod.
  podManagementPolicy: Parallel
  # RollingUpdate would replace a pod while one with a lower number is down. Use the script `rollout`.
  updateStrategy:
    type: OnDelete
  selector:
    matchLabels:
      app.kubernetes.io/name: gramme
  template:
    metadata:
      labels:
        app.kubernetes.io/name: gramme
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      # The drain takes at most 30 seconds.
      terminationGracePeriodSeconds: 60
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile:
          type: RuntimeDefault
      # Each pod counts as a host of its own when replicas are placed.
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels:
                  app.kubernetes.io/name: gramme
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: gramme
      containers:
        - name: gramme
          image: gramme:0.6.0
          env:
            - name: GRAMME_NAME
              valueFrom:
                fieldRef: {fieldPath: metadata.name}
            - name: NAMESPACE
              valueFrom:
                fieldRef: {fieldPath: metadata.namespace}
            - name: GRAMME_ANNOUNCE_PEER
              value: $(GRAMME_NAME).gramme-nodes:7390
            - name: GRAMME_ANNOUNCE_RESP
              value: $(GRAMME_NAME).gramme-nodes.$(NAMESPACE).svc:7379
            - name: GRAMME_TLS_NAMES
              value: gramme,gramme.$(NAMESPACE),gramme.$(NAMESPACE).svc,gramme.$(NAMESPACE).svc.cluster.local
            - name: GRAMME_LOG_FORMAT
              value: json
          ports:
            - {name: http, containerPort: 7370}
            - {name: redis, containerPort: 7379}
            - {name: redis-cluster, containerPort: 7380}
            - {name: peer, containerPort: 7390}
          # A pod with a new disk passes only when it has its data again. Until then, the
          # disruption budget keeps the other pods running. It gets a day for that.
          startupProbe:
            httpGet: {path: /startupz, port: http, scheme: HTTPS}
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 43200
          readinessProbe:
            httpGet: {path: /readyz, port: http, scheme: HTTPS}
            periodSeconds: 5
            timeoutSeconds: 3
            failureThreshold: 2
          livenessProbe:
            httpGet: {path: /livez, port: http, scheme: HTTPS}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          # The node refuses new connections after SIGTERM, so it must leave the Service first.
          lifecycle:
            preStop:
              exec:
                command: [sleep, "5"]
          # A node sizes its caches from the memory limit.
          resources:
            requests: {cpu: 500m, memory: 2Gi}
            limits: {memory: 2Gi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          volumeMounts:
            - {name: data, mountPath: /var/lib/gramme}
            - {name: secrets, mountPath: /etc/gramme/secrets, readOnly: true}
            - {name: tmp, mountPath: /tmp}
      volumes:
        - name: secrets
          secret:
            secretName: gramme
            defaultMode: 0440
        - name: tmp
          emptyDir: {}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 20Gi}
