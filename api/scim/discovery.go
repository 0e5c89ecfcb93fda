package scim

import (
	"fmt"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/plain"
)

// This file serves the documents from which an identity provider learns what licet supports (RFC 7644, section 4).
// The only resource type is User, with an extension schema that says whether the user may log in.

// GetConfig answers GET /ServiceProviderConfig.
func GetConfig(r *Request) (*Response, error) {
	unsupported := object{"supported": false}
	return r.staticResponse(object{
		"schemas":        []string{coreSchemas + "ServiceProviderConfig"},
		"patch":          object{"supported": true},
		"bulk":           object{"supported": false, "maxOperations": 0, "maxPayloadSize": 0},
		"filter":         object{"supported": true, "maxResults": maxPageSize},
		"changePassword": unsupported, // licet stores no passwords
		"sort":           unsupported,
		"etag":           unsupported,
		"authenticationSchemes": []object{{
			"type": "oauthbearertoken", "name": "Bearer token", "primary": true,
			"description": "A token for the instance. Create one with: " +
				"licet token create NAME --role instance --instance SERIAL",
		}},
		"meta": object{"resourceType": "ServiceProviderConfig", "location": r.basePath() + "/ServiceProviderConfig"},
	})
}

// ListTypes answers GET /ResourceTypes.
func ListTypes(r *Request) (*Response, error) {
	return r.staticResponse(listResponse(userType(r.basePath())))
}

// GetType answers GET /ResourceTypes/{type}.
func GetType(r *Request) (*Response, error) {
	return r.staticResponseByID("resource type", r.PathValue("type"), userType(r.basePath()))
}

func userType(base string) object {
	return object{
		"schemas":          []string{coreSchemas + "ResourceType"},
		"id":               "User",
		"name":             "User",
		"endpoint":         "/Users",
		"schema":           userSchema,
		"description":      "A named user in the area.",
		"schemaExtensions": []object{{"schema": loginSchema, "required": false}},
		"meta":             object{"resourceType": "ResourceType", "location": base + "/ResourceTypes/User"},
	}
}

// ListSchemas answers GET /Schemas.
func ListSchemas(r *Request) (*Response, error) {
	return r.staticResponse(listResponse(schemaOfUsers(r.basePath()), schemaOfLogins(r.basePath())))
}

// GetSchema answers GET /Schemas/{schema}. There are two schemas. For an unknown one, the error suggests the schema of
// users.
func GetSchema(r *Request) (*Response, error) {
	if plain.Lower(r.PathValue("schema")) == plain.Lower(loginSchema) {
		return r.staticResponse(schemaOfLogins(r.basePath()))
	}
	return r.staticResponseByID("schema", r.PathValue("schema"), schemaOfUsers(r.basePath()))
}

// describeAttribute describes a stored attribute (RFC 7643, section 7).
func describeAttribute(name, kind, description string, parts ...object) object {
	attribute := object{
		"name":        name,
		"type":        kind,
		"multiValued": false,
		"description": description,
		"required":    false,
		"caseExact":   false,
		"mutability":  "readWrite",
		"returned":    "default",
		"uniqueness":  "none",
	}
	if len(parts) > 0 {
		attribute["subAttributes"] = parts
	}
	return attribute
}

func schemaOfUsers(base string) object {
	userName := describeAttribute("userName", "string", "The user's name, 1 to 254 bytes, unique within the instance.")
	userName["required"] = true
	userName["uniqueness"] = "server"
	emails := describeAttribute("emails", "complex", "Up to 16 e-mail addresses.",
		describeAttribute("value", "string", "The address."),
		describeAttribute("type", "string", "Such as work or home."),
		describeAttribute("primary", "boolean", "Whether this is the preferred address."),
		describeAttribute("display", "string", "The address as it should be displayed."))
	emails["multiValued"] = true
	return object{
		"schemas": []string{coreSchemas + "Schema"}, "id": userSchema, "name": "User",
		"description": "A named user. licet stores these attributes and externalId. It accepts but ignores the other " +
			"attributes of RFC 7643, and strings of more than 254 bytes.",
		"attributes": []object{
			userName,
			describeAttribute("active", "boolean",
				"True if the user is enabled, even while they wait for a license."),
			describeAttribute("name", "complex", "The parts of the person's name.",
				describeAttribute("formatted", "string", "The full name."),
				describeAttribute("familyName", "string", "The last name."),
				describeAttribute("givenName", "string", "The first name."),
				describeAttribute("middleName", "string", "The middle names."),
				describeAttribute("honorificPrefix", "string", "Such as Dr."),
				describeAttribute("honorificSuffix", "string", "Such as III.")),
			describeAttribute("displayName", "string", "The name to show."),
			emails,
		},
		"meta": object{"resourceType": "Schema", "location": base + "/Schemas/" + userSchema},
	}
}

func schemaOfLogins(base string) object {
	attributes := []object{
		describeAttribute("allowed", "boolean",
			"True if the user is active, the instance is activated and the contract is valid."),
		describeAttribute("reason", "string", "Why the login is denied, as a code."),
		describeAttribute("message", "string", "Why the login is denied, as a message for the user."),
	}
	for _, attribute := range attributes {
		attribute["mutability"] = "readOnly"
	}
	return object{
		"schemas":     []string{coreSchemas + "Schema"},
		"id":          loginSchema,
		"name":        "Login",
		"description": "Whether the user may log in.",
		"attributes":  attributes,
		"meta":        object{"resourceType": "Schema", "location": base + "/Schemas/" + loginSchema},
	}
}

func (r *Request) basePath() string { return baseURL(r.PathValue("serial"), r.PathValue("area")) }

// listResponse wraps resources in a list response of one page.
func listResponse(resources ...object) object {
	return object{
		"schemas":      []string{listSchema},
		"totalResults": len(resources),
		"startIndex":   1,
		"itemsPerPage": len(resources),
		"Resources":    resources,
	}
}

// staticResponse answers with a body that is the same for every area, if the area exists.
func (r *Request) staticResponse(body any) (*Response, error) {
	if _, err := r.lookUpDirectory(); err != nil {
		return nil, err
	}
	return okResponse(body), nil
}

// staticResponseByID answers with a resource if it has the requested id, ignoring case. Otherwise the error suggests
// the resource's id.
func (r *Request) staticResponseByID(kind, requestedID string, resource object) (*Response, error) {
	response, err := r.staticResponse(resource)
	if err != nil {
		return nil, err
	}
	actualID := resource["id"].(string)
	if plain.Lower(requestedID) != plain.Lower(actualID) {
		detail := fmt.Sprintf("There is no %s %.200q; try %s.", kind, requestedID, actualID)
		return nil, &Error{Code: apiv1.CodeRouteNotFound, Detail: detail}
	}
	return response, nil
}
