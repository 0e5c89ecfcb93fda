// Spec generates api/openapi.yaml, api/route.gen.go, client/route.gen.go and
// internal/display/noun/fields.gen.go from the YAML files in this directory, and the files that follow from
// the settings of pools (see setting.go). `make generate` runs it.
//
// document.yaml is the beginning of openapi.yaml. Every other file can have the sections of
// [source]. Parameters, headers and schemas are written as in OpenAPI, with these shortcuts:
//
//   - A name in place of a schema, parameter or header refers to the component of that name.
//   - A schema with properties and no type is an object that allows no other properties.
//   - An optional property is a plain value in Go, and zero if absent. It is a pointer if it has
//     `pointer: true` or is a date-time. If a property refers to a schema, that schema decides.
//   - An x-go-type that names a type of package apiv1 goes into api/apiv1/overlay.gen.yaml.
//   - The schema Code gets all problem codes as its enum.
//   - A header needs `name` only if that differs from the name of its component.
//   - A property with `like: SCHEMA` inherits all keys except `pointer` from the property of the
//     same name in that schema.
//   - A schema with `extends: SCHEMA` is a copy of that schema, with some keys and properties replaced.
//   - A schema with `noun: true` gets a list of its fields in package noun. That list drives the
//     API's validation, YAML files, flags and the console's forms. Its properties can use the
//     [nounKeys]. Such a property refers to a schema with `is: SCHEMA`. A description beside
//     `is` stays out of openapi.yaml, because OpenAPI 3.0 allows nothing beside a reference.
//   - Each number and boolean of the schema PoolDefinition has the key `setting`; see [setting].
package main

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"log"
	"os"
	"path"
	"strings"

	"github.com/goccy/go-yaml"
)

// These lines begin a generated file of Go or of YAML.
const (
	generatedGoHeader   = "// Code generated from api/spec by `make generate`. DO NOT EDIT.\n\n"
	generatedYAMLHeader = "# Code generated from api/spec by `make generate`. DO NOT EDIT.\n"
)

// source is the content of one YAML file, or of all files once they are merged. A name must be unique across all files.
// Kinds are sets of properties that routes share.
type source struct {
	Kinds          map[string]kind `yaml:"kinds"`
	Routes         []route         `yaml:"routes"`
	ErrorResponses []errorResponse `yaml:"refusals"`
	Parameters     object          `yaml:"parameters"`
	Headers        object          `yaml:"headers"`
	Schemas        object          `yaml:"schemas"`
}

func main() {
	log.SetFlags(0)
	files, err := generate(os.DirFS("api/spec"))
	for name, text := range files {
		err = errors.Join(err, os.WriteFile(name, text, 0o600))
	}
	if err != nil {
		log.Fatal("api/spec: ", err)
	}
}

// documentFile is the file with the beginning of the OpenAPI document.
const documentFile = "document.yaml"

// loadSources reads and merges all YAML files except documentFile.
func loadSources(files fs.FS) (*source, error) {
	names, err := fs.Glob(files, "*.yaml")
	if err != nil {
		return nil, err
	}
	all := &source{Kinds: make(map[string]kind)}
	for _, name := range names {
		if name == documentFile {
			continue
		}
		if err := all.mergeFile(files, name); err != nil {
			return nil, err
		}
	}
	return all, all.resolveLike()
}

// generate returns the generated files, keyed by their path in the repository.
func generate(files fs.FS) (map[string][]byte, error) {
	var document object
	if err := decodeFile(files, documentFile, &document); err != nil {
		return nil, err
	}
	spec, err := loadSources(files)
	if err != nil {
		return nil, err
	}
	nouns, err := spec.generateNouns()
	if err != nil {
		return nil, err
	}
	paths, err := spec.buildPaths()
	if err != nil {
		return nil, err
	}
	table, err := spec.generateRouteTable()
	if err != nil {
		return nil, err
	}
	client, err := spec.generateClient()
	if err != nil {
		return nil, err
	}
	// Move the components of document.yaml behind the paths, and add those of the other files.
	components := as[object](removeKey(&document, "components"))
	components = append(components, spec.buildComponents()...)
	document = append(document, entry("paths", paths), entry("components", components))
	// The Go types of package apiv1 are of no use to other readers of the document, so they go into an overlay file.
	var actions []any
	public := extractGoTypes(document, "$", &actions)
	info := object{entry("title", "The Go types of package apiv1"), entry("version", "1")}
	overlay := object{entry("overlay", "1.0.0"), entry("info", info), entry("actions", actions)}
	outputs, err := spec.settingFiles(files)
	if err != nil {
		return nil, err
	}
	outputs["internal/display/noun/fields.gen.go"] = nouns
	outputs["api/route.gen.go"] = table
	outputs["client/route.gen.go"] = client
	for name, content := range map[string]any{"api/openapi.yaml": public, "api/apiv1/overlay.gen.yaml": overlay} {
		text, err := yaml.MarshalWithOptions(withFlowStyle(content),
			yaml.IndentSequence(true), yaml.UseLiteralStyleIfMultiline(true))
		if err != nil {
			return nil, err
		}
		outputs[name] = append([]byte(generatedYAMLHeader), text...)
	}
	return outputs, nil
}

// mergeFile merges a file into s. The file's name becomes the tag of its routes.
func (s *source) mergeFile(files fs.FS, name string) error {
	var file source
	if err := decodeFile(files, name, &file); err != nil {
		return err
	}
	for _, r := range file.Routes {
		r.tag = strings.TrimSuffix(name, path.Ext(name))
		s.Routes = append(s.Routes, r)
	}
	for key, k := range file.Kinds {
		if _, exists := s.Kinds[key]; exists {
			return fmt.Errorf("%s: %s is already defined", name, key)
		}
		s.Kinds[key] = k
	}
	s.ErrorResponses = append(s.ErrorResponses, file.ErrorResponses...)
	return cmp.Or(
		mergeDefinitions(&s.Parameters, file.Parameters, name),
		mergeDefinitions(&s.Headers, file.Headers, name),
		mergeDefinitions(&s.Schemas, file.Schemas, name))
}

// mergeDefinitions appends the definitions from one file to a section. It fails if a name is already defined.
func mergeDefinitions(section *object, definitions object, fileName string) error {
	for _, item := range definitions {
		if get(*section, item.Key) != nil {
			return fmt.Errorf("%s: %s is already defined", fileName, item.Key)
		}
		*section = append(*section, item)
	}
	return nil
}

func decodeFile(files fs.FS, name string, to any) error {
	text, err := fs.ReadFile(files, name)
	if err != nil {
		return err
	}
	if err := yaml.UnmarshalWithOptions(text, to, yaml.Strict(), yaml.UseOrderedMap()); err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	return nil
}
