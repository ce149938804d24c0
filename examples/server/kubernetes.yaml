# Two replicas that share a bucket. Push the image to your registry, and create two secrets:
#
# - `provender-tokens`, with the token file under the key `tokens`
# - `provender-bucket`, with the bucket's variables (docs/guides/storage.md)
#
# Then apply this manifest, and point an ingress with TLS at the service.
apiVersion: apps/v1
kind: Deployment
metadata: { name: provender }
spec:
  replicas: 2
  selector:
    matchLabels: { app: provender }
  template:
    metadata:
      labels: { app: provender }
    spec:
      terminationGracePeriodSeconds: 310
      securityContext: { runAsNonRoot: true, runAsUser: 1000, fsGroup: 1000 }
      containers:
        - name: provender
          image: images.example.com/provender
          args: [serve]
          env:
            - { name: PROVENDER_MIRROR, value: "s3://acme-mirror/terraform" }
            - { name: PROVENDER_SERVE_PULL_THROUGH, value: "true" }
            - { name: PROVENDER_SERVE_MAX_SIZE, value: 50GiB }
            - { name: PROVENDER_SERVE_LISTEN, value: "0.0.0.0:8080" }
            - { name: PROVENDER_SERVE_PUBLIC_URL, value: "https://mirror.example.com" }
            - { name: PROVENDER_SERVE_TOKEN_FILE, value: /etc/provender/tokens }
            - { name: PROVENDER_SERVE_ACCESS_LOG, value: json }
          envFrom:
            - secretRef: { name: provender-bucket }
          livenessProbe:
            httpGet: { path: /healthz, port: 8080 }
          readinessProbe:
            httpGet: { path: /readyz, port: 8080 }
            timeoutSeconds: 5
          securityContext: { readOnlyRootFilesystem: true, allowPrivilegeEscalation: false }
          volumeMounts:
            # Without `subPath`, so that new tokens arrive.
            - { name: tokens, mountPath: /etc/provender, readOnly: true }
            - { name: tmp, mountPath: /tmp }
      volumes:
        - { name: tokens, secret: { secretName: provender-tokens } }
        - { name: tmp, emptyDir: {} }
---
apiVersion: v1
kind: Service
metadata: { name: provender }
spec:
  selector: { app: provender }
  ports:
    - { port: 80, targetPort: 8080 }
