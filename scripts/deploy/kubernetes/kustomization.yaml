# Three nodes, each with a volume. docs/deploy.md shows how to create the secret and choose the image.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - stateful-set.yaml
  - services.yaml
  - disruption-budget.yaml
images:
  # Add `newName` with the name under which you have pushed the image.
  - name: hearsay
    newTag: 0.10.0
