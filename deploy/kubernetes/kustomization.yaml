# `kubectl apply -k` starts three nodes in the current namespace. docs/containers.md explains how to create secrets/.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources: [services.yaml, nodes.yaml, backup.yaml]
images:
  - {name: licet, newName: licet, newTag: dev}   # where you pushed the image
configMapGenerator:
  - {name: licet, files: [licet.yaml]}
secretGenerator:
  # Keep the CA's key and the vendor's private keys out of Kubernetes.
  - name: licet
    options: {disableNameSuffixHash: true}       # renewed certificates need no restart
    files:
      - secrets/ca.pem
      - secrets/first.pub
      - secrets/vendor.pub
      - secrets/token
      - secrets/gossip.key
      - secrets/licet-0.pem
      - secrets/licet-0-key.pem
      - secrets/licet-1.pem
      - secrets/licet-1-key.pem
      - secrets/licet-2.pem
      - secrets/licet-2-key.pem
      - secrets/licet-3.pem
      - secrets/licet-3-key.pem
      - secrets/licet-4.pem
      - secrets/licet-4-key.pem
