// Package manifests checks the Kubernetes files. It is a module of its own, so that licet does not depend on Kubernetes.
package manifests

import (
	"os"
	"path/filepath"
	"regexp"
	"testing"

	apps "k8s.io/api/apps/v1"
	batch "k8s.io/api/batch/v1"
	core "k8s.io/api/core/v1"
	policy "k8s.io/api/policy/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/serializer"
	"sigs.k8s.io/kustomize/api/krusty"
	"sigs.k8s.io/kustomize/kyaml/filesys"
)

// TestManifests builds the files as `kubectl apply -k` does, and reads each object as strictly as an API server.
func TestManifests(t *testing.T) {
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	files, err := filepath.Glob("../../deploy/kubernetes/*.yaml")
	check(err)
	disk := filesys.MakeFsInMemory()
	for _, file := range files {
		text, err := os.ReadFile(file)
		check(err)
		check(disk.WriteFile(filepath.Base(file), text))
		for _, secret := range regexp.MustCompile(`secrets/\w\S+`).FindAllString(string(text), -1) {
			check(disk.WriteFile(secret, []byte("secret")))
		}
	}
	built, err := krusty.MakeKustomizer(krusty.MakeDefaultOptions()).Run(disk, ".")
	check(err)

	scheme, groups := runtime.NewScheme(), runtime.NewSchemeBuilder(apps.AddToScheme, batch.AddToScheme, core.AddToScheme, policy.AddToScheme)
	check(groups.AddToScheme(scheme))
	decoder := serializer.NewCodecFactory(scheme, serializer.EnableStrict).UniversalDeserializer()
	for _, object := range built.Resources() {
		if _, _, err := decoder.Decode([]byte(object.MustYaml()), nil, nil); err != nil {
			t.Errorf("%s: %v", object.CurId(), err)
		}
	}
	if built.Size() != 8 {
		t.Errorf("%d objects instead of 8", built.Size())
	}
}
