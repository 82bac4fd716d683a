package main

import (
	"bufio"
	"bytes"
	"io"
	"os"
	"path/filepath"
	"slices"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	policyv1 "k8s.io/api/policy/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/serializer/json"
	"k8s.io/apimachinery/pkg/util/yaml"
	sigsyaml "sigs.k8s.io/yaml"
)

const secretExample = "secret.yaml.example"

// loadKustomization returns the folder's objects as they are before its patches, and the example
// of the secret that they need. It has a result for each file.
func loadKustomization(folder string) ([]runtime.Object, []result) {
	var kustomization struct {
		APIVersion string   `json:"apiVersion"`
		Kind       string   `json:"kind"`
		Resources  []string `json:"resources"`
		Patches    []struct {
			Path string `json:"path"`
		} `json:"patches"`
	}
	file := filepath.Join(folder, "kustomization.yaml")
	content, err := os.ReadFile(file)
	if err == nil {
		// A field that is not listed above could change the objects behind the back of this check.
		err = sigsyaml.UnmarshalStrict(content, &kustomization)
	}
	if err != nil {
		return nil, []result{{file, "kubernetes", []string{err.Error()}}}
	}
	names := kustomization.Resources
	if _, err := os.Stat(filepath.Join(folder, secretExample)); err == nil {
		names = append(names, secretExample)
	}
	var objects []runtime.Object
	var results []result
	for _, name := range names {
		loaded, found := loadResource(filepath.Join(folder, name))
		objects, results = append(objects, loaded...), append(results, found...)
	}
	for _, patch := range kustomization.Patches {
		results = append(results, checkPatches(filepath.Join(folder, patch.Path), objects))
	}
	return objects, results
}

func loadResource(path string) ([]runtime.Object, []result) {
	if info, err := os.Stat(path); err == nil && info.IsDir() {
		return loadKustomization(path)
	}
	found := result{File: path, What: "kubernetes", Problems: []string{}}
	var objects []runtime.Object
	for _, document := range documents(path, &found) {
		object, _, err := strictDecoder().Decode(document, nil, nil)
		if err != nil {
			found.Problems = append(found.Problems, err.Error())
			continue
		}
		if _, isSecret := object.(*corev1.Secret); isSecret && filepath.Base(path) != secretExample {
			found.Problems = append(found.Problems, "applying the folder would overwrite the user's secret")
		}
		objects = append(objects, object)
	}
	return objects, []result{found}
}

// checkPatches reads each document of the file as part of a Deployment, and follows what it names.
func checkPatches(path string, objects []runtime.Object) result {
	found := result{File: path, What: "kubernetes patch", Problems: []string{}}
	for _, document := range documents(path, &found) {
		found.Problems = append(found.Problems, brokenPatch(document, objects)...)
	}
	return found
}

func brokenPatch(document []byte, objects []runtime.Object) []string {
	var patch appsv1.Deployment
	if _, _, err := strictDecoder().Decode(document, nil, &patch); err != nil {
		return []string{err.Error()}
	}
	target := find[*appsv1.Deployment](objects, patch.Name)
	if target == nil {
		return []string{"there is no Deployment to patch with the name " + patch.Name}
	}
	problems := brokenAccount(patch.Spec.Template.Spec.ServiceAccountName, objects)
	for _, container := range patch.Spec.Template.Spec.Containers {
		isSame := func(other corev1.Container) bool { return other.Name == container.Name }
		if !slices.ContainsFunc(target.Spec.Template.Spec.Containers, isSame) {
			problems = append(problems, "there is no container to patch with the name "+container.Name)
		}
		problems = append(problems, brokenSecrets(container, objects)...)
	}
	return problems
}

func strictDecoder() runtime.Decoder {
	scheme := runtime.NewScheme()
	for _, add := range []func(*runtime.Scheme) error{
		corev1.AddToScheme, appsv1.AddToScheme, policyv1.AddToScheme, networkingv1.AddToScheme,
		rbacv1.AddToScheme,
	} {
		if err := add(scheme); err != nil {
			panic(err)
		}
	}
	options := json.SerializerOptions{Yaml: true, Strict: true}
	return json.NewSerializerWithOptions(json.DefaultMetaFactory, scheme, scheme, options)
}

func documents(path string, found *result) [][]byte {
	content, err := os.ReadFile(path)
	if err != nil {
		found.Problems = append(found.Problems, err.Error())
		return nil
	}
	var all [][]byte
	reader := yaml.NewYAMLReader(bufio.NewReader(bytes.NewReader(content)))
	for {
		document, err := reader.Read()
		if err == io.EOF {
			return all
		}
		if err != nil {
			found.Problems = append(found.Problems, err.Error())
			return all
		}
		if len(bytes.TrimSpace(document)) > 0 {
			all = append(all, document)
		}
	}
}
