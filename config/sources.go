package config

import (
	"slices"
	"strings"
)

const (
	envPrefix      = "LICET_"
	overrideSource = "--set"
)

// loadEnvironment applies the variables that begin with LICET_. It sorts them, so that errors have a stable
// order.
func (l *loader) loadEnvironment(environ []string) {
	sorted := slices.Sorted(slices.Values(environ))
	seen := map[string]bool{}
	for _, entry := range sorted {
		variable, value, _ := strings.Cut(entry, "=")
		hasPrefix := func(prefix string) bool { return strings.HasPrefix(variable, prefix) }
		isJobVariable := slices.ContainsFunc(jobVariablePrefixes, hasPrefix)
		if !strings.HasPrefix(variable, envPrefix) || slices.Contains(ClientEnvironment, variable) || isJobVariable {
			continue
		}
		from := origin{source: "environment " + quoteIfNeeded(variable)}
		k := keyOfVariable(variable)
		switch {
		case k == nil:
			l.addProblem(from.source, "", "%s%s", unknownVariableMessage(variable), serviceLinkHint(variable))
		case seen[variable]:
			l.addProblem(from.source, k.name, "set twice")
		default:
			seen[variable] = true
			l.assignText(k, strings.TrimRight(value, "\r\n"), from)
		}
	}
}

func keyOfVariable(variable string) *key {
	for i := range allKeys {
		if allKeys[i].envName() == variable {
			return &allKeys[i]
		}
	}
	return nil
}

func unknownVariableMessage(variable string) string {
	section, _, _ := strings.Cut(strings.TrimPrefix(variable, envPrefix), "_")
	if section != strings.ToUpper(section) {
		return "unknown variable; variables are named LICET_<SECTION>_<KEY>, in upper case"
	}
	return "unknown variable; variables are named LICET_<SECTION>_<KEY>: " + unknownKeyMessage(strings.ToLower(section))
}

// serviceLinkHint returns a hint if the variable looks like one that Kubernetes sets in every pod for a Service
// named licet. Such variables are still rejected, because LICET_HTTP_PORT could also be a mistake.
func serviceLinkHint(variable string) string {
	isServiceLink := strings.HasSuffix(variable, "_PORT") || strings.HasSuffix(variable, "_SERVICE_HOST") ||
		strings.Contains(variable, "_SERVICE_PORT") ||
		strings.Contains(variable, "_TCP") || strings.Contains(variable, "_UDP")
	if !isServiceLink {
		return ""
	}
	return " (Kubernetes sets such variables for a Service; turn that off with enableServiceLinks: " +
		"false in the pod spec)"
}

// loadOverrides applies each "section.key=value" in order.
func (l *loader) loadOverrides(overrides []string) {
	seen := map[string]bool{}
	for _, override := range overrides {
		name, value, found := strings.Cut(override, "=")
		from := origin{source: overrideSource}
		place := from.placeOf(quoteIfNeeded(name))
		k := keyNamed(name)
		section, _, _ := strings.Cut(name, ".")
		switch {
		case !found && k == nil:
			// Don't quote the text, because it could be a misplaced token.
			l.addProblem(overrideSource, "", "found an override without =; allowed: section.key=value")
		case !found:
			l.addProblem(place, k.name, "found no value; allowed: %s=value", k.name)
		case k == nil:
			l.addProblem(place, "", "%s", unknownKeyMessage(section))
		case seen[name]:
			l.addProblem(place, k.name, "set twice")
		default:
			seen[name] = true
			l.assignText(k, value, from)
		}
	}
}

// assignText assigns a value that is given as one string, with commas between the items of a list.
func (l *loader) assignText(k *key, text string, from origin) {
	var items []rawValue
	for _, t := range k.splitItems(text) {
		items = append(items, rawValue{text: t, origin: from})
	}
	l.assign(k, items, from)
}

// quoteIfNeeded formats a name for an error message. It quotes the name only if it is empty, long or has unusual
// characters.
func quoteIfNeeded(name string) string {
	const maxPlainBytes = 64
	if name == "" || len(name) > maxPlainBytes || !consistsOf(name, alphanumerics+"._-") {
		return quoteTruncated(name)
	}
	return name
}
