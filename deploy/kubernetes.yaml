# A three-node Akamu cluster on Kubernetes. Replace ca.example.com in this file with the host name that
# clients use, set your image, and create the Secret with the CA files first (see docs/topics/containers.md).
#
#   kubectl create namespace akamu
#   kubectl --namespace akamu apply --filename kubernetes.yaml
apiVersion: v1
kind: ConfigMap
metadata:
  name: akamu
data:
  akamu.toml: |
    listen_addr = "0.0.0.0:8443"
    base_url = "https://ca.example.com"
    ca_listen_addr = "0.0.0.0:8080"
    [database]
    url = "sqlite:///var/lib/akamu/akamu.db"
    [[ca]]
    key_file = "/ca/key.pem"
    cert_file = "/ca/cert.pem"
    crl_url = "http://ca.example.com/ca/default/crl"
    [admin]
    listen_addr = "0.0.0.0:8081"
    # List every pod. Each one advertises its own entry, because other pods cannot resolve its bare hostname.
    [gossip]
    peers = ["http://akamu-0.akamu-nodes:8081", "http://akamu-1.akamu-nodes:8081", "http://akamu-2.akamu-nodes:8081"]
    clock_skew_tolerance_secs = 30
    ownership_ttl_secs = 45
    [server]
    cluster_secret_file = "/var/lib/akamu/cluster-secret.pem"
    validation_networks = ["10.0.0.0/8", "172.16.0.0/12", "192.168.0.0/16"]
---
# The load balancer for clients. The port named "lists" serves CRLs and OCSP over plain HTTP.
apiVersion: v1
kind: Service
metadata:
  name: akamu
spec:
  type: LoadBalancer
  selector:
    app.kubernetes.io/name: akamu
  ports:
    - name: acme
      port: 443
      targetPort: acme
    - name: lists
      port: 80
      targetPort: lists
---
# A headless Service, so that the nodes can resolve each other before they are ready.
apiVersion: v1
kind: Service
metadata:
  name: akamu-nodes
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: akamu
  ports:
    - name: admin
      port: 8081
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: akamu
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: akamu
---
# Only the other nodes and the "monitoring" namespace (Prometheus) can reach the admin port.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: akamu
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: akamu
  policyTypes: [Ingress]
  ingress:
    - ports:
        - port: acme
        - port: lists
    - ports:
        - port: admin
      from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: akamu
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: monitoring
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: akamu
spec:
  serviceName: akamu-nodes
  replicas: 3
  # Start all pods at once: a new node becomes ready only after it has reached its peers.
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      app.kubernetes.io/name: akamu
  template:
    metadata:
      labels:
        app.kubernetes.io/name: akamu
      annotations:
        prometheus.io/scrape: "true"
        prometheus.io/port: "8081"
    spec:
      terminationGracePeriodSeconds: 55
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        runAsGroup: 1000
        fsGroup: 1000
        seccompProfile:
          type: RuntimeDefault
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels:
                    app.kubernetes.io/name: akamu
      containers:
        - name: akamu
          # Build this image from deploy/Containerfile and push it to your registry.
          image: registry.example.com/akamu:latest
          args: ["serve", "--config", "/etc/akamu/akamu.toml"]
          ports:
            - name: acme
              containerPort: 8443
            - name: admin
              containerPort: 8081
            - name: lists
              containerPort: 8080
          # Keep serving until the Service and the load balancer have stopped routing to this pod.
          lifecycle:
            preStop:
              exec:
                command: [sleep, "10"]
          # A node does not listen until it has migrated its database. This allows 35 minutes.
          startupProbe:
            httpGet:
              path: /healthz
              port: lists
            periodSeconds: 5
            failureThreshold: 420
          readinessProbe:
            httpGet:
              path: /readyz
              port: lists
            periodSeconds: 5
          livenessProbe:
            httpGet:
              path: /healthz
              port: lists
            periodSeconds: 20
            failureThreshold: 6
          resources:
            requests:
              cpu: 100m
              memory: 256Mi
            limits:
              memory: 1Gi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          volumeMounts:
            - name: config
              mountPath: /etc/akamu
            - name: ca
              mountPath: /ca
              readOnly: true
            - name: data
              mountPath: /var/lib/akamu
            - name: temporary
              mountPath: /tmp
      volumes:
        - name: config
          configMap:
            name: akamu
        - name: ca
          secret:
            secretName: akamu-ca
            defaultMode: 0440
        - name: temporary
          emptyDir: {}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            storage: 10Gi
