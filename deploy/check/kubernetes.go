package main

import (
	"fmt"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	policyv1 "k8s.io/api/policy/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/util/sets"
	"k8s.io/apimachinery/pkg/util/validation"
)

// checkManifests decodes what the folder's kustomization names, strictly, and follows what refers to
// something else: a stateful set to its service, selectors to labels, a secret's keys, ports by name.
func checkManifests(folder string) []result {
	objects, results := loadKustomization(folder)
	whole := result{File: folder, What: "kubernetes references", Problems: []string{}}
	for _, object := range objects {
		whole.Problems = append(whole.Problems, broken(object, objects)...)
	}
	return append(results, whole)
}

func broken(object runtime.Object, all []runtime.Object) []string {
	var problems []string
	accessor, ok := object.(metav1.Object)
	if ok {
		for _, reason := range validation.IsDNS1123Subdomain(accessor.GetName()) {
			problems = append(problems, fmt.Sprintf("name %q: %s", accessor.GetName(), reason))
		}
	}
	switch typed := object.(type) {
	case *appsv1.StatefulSet:
		problems = append(problems, brokenStatefulSet(typed, all)...)
	case *appsv1.Deployment:
		problems = append(problems, brokenPods(typed.Name, typed.Spec.Selector, typed.Spec.Template, nil, all)...)
	case *rbacv1.RoleBinding:
		problems = append(problems, brokenBinding(typed, all)...)
	case *corev1.Service:
		problems = append(problems, brokenService(typed, pods(all))...)
	case *policyv1.PodDisruptionBudget:
		problems = append(problems, unselected(typed.Name, typed.Spec.Selector, pods(all))...)
	case *networkingv1.NetworkPolicy:
		problems = append(problems, brokenPolicy(typed, pods(all))...)
	}
	return problems
}

func brokenStatefulSet(set *appsv1.StatefulSet, all []runtime.Object) []string {
	problems := brokenPods(set.Name, set.Spec.Selector, set.Spec.Template, set.Spec.VolumeClaimTemplates, all)
	service := find[*corev1.Service](all, set.Spec.ServiceName)
	if service == nil || service.Spec.ClusterIP != corev1.ClusterIPNone {
		problems = append(problems, set.Spec.ServiceName+" is no headless service")
	}
	return problems
}

func brokenPods(
	name string, selector *metav1.LabelSelector, template corev1.PodTemplateSpec,
	claims []corev1.PersistentVolumeClaim, all []runtime.Object,
) []string {
	own := []corev1.PodTemplateSpec{template}
	problems := unselected(name, selector, own)
	if find[*policyv1.PodDisruptionBudget](all, name) == nil {
		problems = append(problems, name+" has no disruption budget, so a drain can stop all its pods at once")
	}
	if len(template.Spec.TopologySpreadConstraints) == 0 {
		problems = append(problems, name+" does not spread its pods")
	}
	for _, constraint := range template.Spec.TopologySpreadConstraints {
		problems = append(problems, unselected("the spreading of "+name, constraint.LabelSelector, own)...)
	}
	problems = append(problems, brokenAccount(template.Spec.ServiceAccountName, all)...)
	volumes := map[string]bool{}
	for _, claim := range claims {
		volumes[claim.Name] = true
	}
	for _, volume := range template.Spec.Volumes {
		volumes[volume.Name] = true
	}
	for _, container := range template.Spec.Containers {
		ports := map[string]bool{}
		for _, port := range container.Ports {
			ports[port.Name] = true
		}
		for _, probe := range []*corev1.Probe{container.LivenessProbe, container.ReadinessProbe, container.StartupProbe} {
			if probe != nil && probe.HTTPGet != nil && !ports[probe.HTTPGet.Port.StrVal] {
				problems = append(problems, "a probe asks port "+probe.HTTPGet.Port.String())
			}
		}
		for _, mount := range container.VolumeMounts {
			if !volumes[mount.Name] {
				problems = append(problems, "nothing is mounted as "+mount.Name)
			}
		}
		problems = append(problems, brokenSecrets(container, all)...)
	}
	return problems
}

func brokenBinding(binding *rbacv1.RoleBinding, all []runtime.Object) []string {
	var problems []string
	if find[*rbacv1.Role](all, binding.RoleRef.Name) == nil {
		problems = append(problems, "there is no role "+binding.RoleRef.Name)
	}
	for _, subject := range binding.Subjects {
		problems = append(problems, brokenAccount(subject.Name, all)...)
	}
	return problems
}

func brokenAccount(name string, all []runtime.Object) []string {
	if name != "" && find[*corev1.ServiceAccount](all, name) == nil {
		return []string{"there is no service account " + name}
	}
	return nil
}

// brokenPolicy requires that the policy admits exactly the ports of the containers, and admits the
// pods themselves wherever it names who may connect. Only such a rule may add a range of ports.
func brokenPolicy(policy *networkingv1.NetworkPolicy, templates []corev1.PodTemplateSpec) []string {
	problems := unselected(policy.Name, &policy.Spec.PodSelector, templates)
	admitted, used := sets.New[string](), sets.New[string]()
	for _, rule := range policy.Spec.Ingress {
		if len(rule.Ports) == 0 {
			admitted.Insert("every port")
		}
		for _, port := range rule.Ports {
			if port.EndPort != nil && len(rule.From) > 0 {
				continue
			}
			protocol := corev1.ProtocolTCP
			if port.Protocol != nil {
				protocol = *port.Protocol
			}
			admitted.Insert(fmt.Sprintf("%s/%s", port.Port, protocol))
		}
		for _, peer := range rule.From {
			problems = append(problems, unselected("a rule of "+policy.Name, peer.PodSelector, templates)...)
		}
	}
	for _, template := range templates {
		for _, container := range template.Spec.Containers {
			for _, port := range container.Ports {
				used.Insert(fmt.Sprintf("%d/%s", port.ContainerPort, port.Protocol))
			}
		}
	}
	if !admitted.Equal(used) {
		problems = append(problems, fmt.Sprintf("%s admits %v, but the pods use %v", policy.Name, sets.List(admitted), sets.List(used)))
	}
	return problems
}

func brokenSecrets(container corev1.Container, all []runtime.Object) []string {
	var problems []string
	for _, source := range container.EnvFrom {
		if source.SecretRef != nil && find[*corev1.Secret](all, source.SecretRef.Name) == nil {
			problems = append(problems, "there is no secret "+source.SecretRef.Name)
		}
	}
	for _, variable := range container.Env {
		if variable.ValueFrom == nil || variable.ValueFrom.SecretKeyRef == nil {
			continue
		}
		reference := variable.ValueFrom.SecretKeyRef
		secret := find[*corev1.Secret](all, reference.Name)
		if secret == nil || secret.StringData[reference.Key] == "" {
			problems = append(problems, fmt.Sprintf("%s: no %s in secret %s", variable.Name, reference.Key, reference.Name))
		}
	}
	return problems
}

func brokenService(service *corev1.Service, templates []corev1.PodTemplateSpec) []string {
	problems := unselected(service.Name, &metav1.LabelSelector{MatchLabels: service.Spec.Selector}, templates)
	for _, port := range service.Spec.Ports {
		if !hasPort(templates, port.TargetPort.String(), port.Protocol) {
			problems = append(problems, service.Name+": no container has port "+port.TargetPort.String())
		}
	}
	return problems
}

func hasPort(templates []corev1.PodTemplateSpec, name string, protocol corev1.Protocol) bool {
	for _, template := range templates {
		for _, container := range template.Spec.Containers {
			for _, port := range container.Ports {
				if port.Name == name && port.Protocol == protocol {
					return true
				}
			}
		}
	}
	return false
}

func unselected(name string, selector *metav1.LabelSelector, templates []corev1.PodTemplateSpec) []string {
	parsed, err := metav1.LabelSelectorAsSelector(selector)
	if err != nil {
		return []string{name + ": " + err.Error()}
	}
	for _, template := range templates {
		if parsed.Matches(labels.Set(template.Labels)) {
			return nil
		}
	}
	return []string{name + " selects no pod"}
}

func pods(all []runtime.Object) []corev1.PodTemplateSpec {
	var templates []corev1.PodTemplateSpec
	for _, object := range all {
		switch typed := object.(type) {
		case *appsv1.StatefulSet:
			templates = append(templates, typed.Spec.Template)
		case *appsv1.Deployment:
			templates = append(templates, typed.Spec.Template)
		}
	}
	return templates
}

func find[Kind metav1.Object](all []runtime.Object, name string) Kind {
	var none Kind
	for _, object := range all {
		if typed, ok := object.(Kind); ok && typed.GetName() == name {
			return typed
		}
	}
	return none
}
