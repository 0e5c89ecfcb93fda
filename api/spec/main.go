// Spec writes api/openapi.yaml and noun/fields.gen.go from the YAML files in this directory. `make generate` runs it.
//
// document.yaml is the beginning of the document. Every other file can have the sections of [source].
// Parameters, headers and schemas are written as in OpenAPI, with these short cuts:
//
//   - A name in place of a schema, parameter or header refers to the component of that name.
//   - A schema with properties and no type is an object that allows no other properties.
//   - An optional property is a plain value in Go, and zero if absent. It is a pointer if it says `pointer: true`, or is a
//     date-time. A property that refers to a schema leaves this to that schema.
//   - The schema Code gets all codes as its enum.
//   - A header says `name` only if its component is called differently.
//   - A property that says `like: SCHEMA` takes what it leaves out from the property of its name there, except `pointer`.
//   - A schema that says `noun: true` has its fields in package noun. The API's checks, YAML files, flags and the console's
//     forms follow from them. Its properties can have the [nounKeys]; one that refers to a schema then says `is: SCHEMA`.
package main

import (
	"errors"
	"fmt"
	"io/fs"
	"log"
	"os"
	"path"
	"strings"

	"github.com/goccy/go-yaml"
)

// source is what a file can hold. Names are shared by all files.
type source struct {
	Kinds      map[string]kind `yaml:"kinds"`
	Routes     []route         `yaml:"routes"`
	Refusals   []refusal       `yaml:"refusals"`
	Parameters object          `yaml:"parameters"`
	Headers    object          `yaml:"headers"`
	Schemas    object          `yaml:"schemas"`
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

// generate returns what the files describe, by its path in the repository.
func generate(files fs.FS) (map[string][]byte, error) {
	const first = "document.yaml"
	var document object
	if err := decode(files, first, &document); err != nil {
		return nil, err
	}
	names, err := fs.Glob(files, "*.yaml")
	if err != nil {
		return nil, err
	}
	all := source{Kinds: make(map[string]kind)}
	for _, name := range names {
		if name == first {
			continue
		}
		if err := all.read(files, name); err != nil {
			return nil, err
		}
	}
	if err := all.inherit(); err != nil {
		return nil, err
	}
	nouns, err := all.nouns()
	if err != nil {
		return nil, err
	}
	paths, err := all.paths()
	if err != nil {
		return nil, err
	}
	components := append(as[object](take(&document, "components")), all.components()...)
	document = append(document, entry("paths", paths), entry("components", components))
	text, err := yaml.MarshalWithOptions(compact(document), yaml.IndentSequence(true), yaml.UseLiteralStyleIfMultiline(true))
	if err != nil {
		return nil, err
	}
	text = append([]byte("# Code generated from api/spec by `make generate`. DO NOT EDIT.\n"), text...)
	return map[string][]byte{"api/openapi.yaml": text, "noun/fields.gen.go": nouns}, nil
}

// read adds a file. Its name is the tag of its routes.
func (s *source) read(files fs.FS, name string) error {
	var file source
	if err := decode(files, name, &file); err != nil {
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
	s.Refusals = append(s.Refusals, file.Refusals...)
	for to, from := range map[*object]object{&s.Parameters: file.Parameters, &s.Headers: file.Headers, &s.Schemas: file.Schemas} {
		for _, e := range from {
			if get(*to, e.Key) != nil {
				return fmt.Errorf("%s: %s is already defined", name, e.Key)
			}
			*to = append(*to, e)
		}
	}
	return nil
}

func decode(files fs.FS, name string, to any) error {
	text, err := fs.ReadFile(files, name)
	if err != nil {
		return err
	}
	if err := yaml.UnmarshalWithOptions(text, to, yaml.Strict(), yaml.UseOrderedMap()); err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	return nil
}
