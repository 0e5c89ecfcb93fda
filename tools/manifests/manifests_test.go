// Package manifests checks the Kubernetes files. It is a module of its own, so that licet does not depend on Kubernetes.
package manifests

import (
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	apps "k8s.io/api/apps/v1"
	batch "k8s.io/api/batch/v1"
	core "k8s.io/api/core/v1"
	policy "k8s.io/api/policy/v1"
	meta "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/serializer"
	"sigs.k8s.io/kustomize/api/krusty"
	"sigs.k8s.io/kustomize/kyaml/filesys"
)

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// build builds a directory of deploy as `kubectl apply -k` does.
func build(t *testing.T, dir string) (objects []string) {
	t.Helper()
	files, err := filepath.Glob("../../deploy/*/*.yaml")
	check(t, err)
	disk := filesys.MakeFsInMemory()
	for _, file := range files {
		text, err := os.ReadFile(file)
		check(t, err)
		check(t, disk.WriteFile(strings.TrimPrefix(file, "../.."), text))
		for _, secret := range regexp.MustCompile(`secrets/\w\S+`).FindAllString(string(text), -1) {
			check(t, disk.WriteFile("/deploy/kubernetes/"+secret, []byte("secret")))
		}
	}
	built, err := krusty.MakeKustomizer(krusty.MakeDefaultOptions()).Run(disk, "/deploy/"+dir)
	check(t, err)
	for _, object := range built.Resources() {
		objects = append(objects, object.MustYaml())
	}
	if len(objects) != 8 {
		t.Errorf("%s has %d objects instead of 8", dir, len(objects))
	}
	return objects
}

func strictDecoder(t *testing.T) runtime.Decoder {
	t.Helper()
	scheme, groups := runtime.NewScheme(),
		runtime.NewSchemeBuilder(apps.AddToScheme, batch.AddToScheme, core.AddToScheme, policy.AddToScheme)
	check(t, groups.AddToScheme(scheme))
	return serializer.NewCodecFactory(scheme, serializer.EnableStrict).UniversalDeserializer()
}

// TestManifests reads each object as strictly as an API server.
func TestManifests(t *testing.T) {
	decoder := strictDecoder(t)
	restore, err := os.ReadFile("../../deploy/kubernetes/restore.yaml")
	check(t, err)
	for _, text := range append(append(build(t, "kubernetes"), build(t, "openshift")...), string(restore)) {
		object, _, err := decoder.Decode([]byte(text), nil, nil)
		if err != nil {
			t.Errorf("%v in\n%s", err, text)
		}
		if set, ok := object.(*apps.StatefulSet); ok && set.Spec.UpdateStrategy.Type != apps.OnDeleteStatefulSetStrategyType {
			t.Error("a rolling update could delete a pod while another is down")
		}
	}
}

// TestPlacementAndReadiness checks what keeps a quorum through drains, and what lets pods become voters while they
// aren't ready yet.
func TestPlacementAndReadiness(t *testing.T) {
	for _, dir := range []string{"kubernetes", "openshift"} {
		set := find[*apps.StatefulSet](t, dir, "licet").Spec
		pod := set.Template.Spec
		selectsPods := func(s *meta.LabelSelector) bool { return reflect.DeepEqual(s, set.Selector) }
		separatesWorkers := func(term core.PodAffinityTerm) bool {
			return term.TopologyKey == core.LabelHostname && selectsPods(term.LabelSelector)
		}
		prefersZones := func(c core.TopologySpreadConstraint) bool {
			return c.TopologyKey == core.LabelTopologyZone && c.WhenUnsatisfiable == core.ScheduleAnyway &&
				selectsPods(c.LabelSelector)
		}
		required := pod.Affinity.PodAntiAffinity.RequiredDuringSchedulingIgnoredDuringExecution
		node := pod.Containers[0]
		peers := find[*core.Service](t, dir, set.ServiceName).Spec
		budget := find[*policy.PodDisruptionBudget](t, dir, "licet").Spec

		for want, ok := range map[string]bool{
			"each pod has its own worker":        slices.ContainsFunc(required, separatesWorkers),
			"pods prefer different zones":        slices.ContainsFunc(pod.TopologySpreadConstraints, prefersZones),
			"pods start together":                set.PodManagementPolicy == apps.ParallelPodManagement,
			"the leader reaches unready pods":    peers.PublishNotReadyAddresses,
			"an unready pod passes its start":    node.StartupProbe.HTTPGet.Path == "/healthz",
			"an unready pod isn't killed":        node.LivenessProbe.HTTPGet.Path == "/healthz",
			"the budget counts only ready nodes": node.ReadinessProbe.HTTPGet.Path == "/readyz",
			"one pod is evicted at a time":       budget.MaxUnavailable.IntValue() == 1 && selectsPods(budget.Selector),
		} {
			if !ok {
				t.Errorf("%s: it isn't true that %s", dir, want)
			}
		}
	}
}

// find returns the object of a directory that has the given type and name.
func find[T meta.Object](t *testing.T, dir, name string) (found T) {
	t.Helper()
	decoder := strictDecoder(t)
	for _, text := range build(t, dir) {
		object, _, err := decoder.Decode([]byte(text), nil, nil)
		check(t, err)
		if typed, ok := object.(T); ok && typed.GetName() == name {
			return typed
		}
	}
	t.Fatalf("%s has no %T named %s", dir, found, name)
	return found
}

// OpenShift gives each project its own range of ids, and refuses pods that name others.
func TestOpenShiftChoosesIDs(t *testing.T) {
	for _, text := range build(t, "openshift") {
		if fixed := regexp.MustCompile(`(runAsUser|runAsGroup|fsGroup):`).FindString(text); fixed != "" {
			t.Errorf("%s in\n%s", fixed, text)
		}
	}
}
