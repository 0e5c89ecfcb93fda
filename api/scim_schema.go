package api

import "github.com/licet/licet/api/apiv1"

// The URNs of RFC 7643 and RFC 7644.
const (
	userSchema  = "urn:ietf:params:scim:schemas:core:2.0:User"
	metaSchemas = "urn:ietf:params:scim:schemas:core:2.0:"
	listSchema  = "urn:ietf:params:scim:api:messages:2.0:ListResponse"
	errorSchema = "urn:ietf:params:scim:api:messages:2.0:Error"
)

// loginSchema extends a user by whether he or she may log in (rule A8).
const loginSchema = "urn:licet:scim:Login"

func (s *service) getScimConfig(c *call) (*answer, error) {
	no := object{"supported": false}
	return s.described(c, object{
		"schemas": []string{metaSchemas + "ServiceProviderConfig"},
		"patch":   object{"supported": true},
		"bulk":    object{"supported": false, "maxOperations": 0, "maxPayloadSize": 0},
		"filter":  object{"supported": true, "maxResults": maxLimit},
		// Nobody logs in here.
		"changePassword": no, "sort": no, "etag": no,
		"authenticationSchemes": []object{{
			"type": "oauthbearertoken", "name": "Bearer token", "primary": true,
			"description": "A token of the instance: licet token create NAME --role instance --instance SERIAL",
		}},
		"meta": object{"resourceType": "ServiceProviderConfig", "location": c.URL.Path},
	})
}

func (s *service) listScimTypes(c *call) (*answer, error) { return s.described(c, listed(userType(c))) }

func (s *service) getScimType(c *call) (*answer, error) {
	return s.describedAs(c, "resource type", c.PathValue("type"), userType(c))
}

func userType(c *call) object {
	return object{
		"schemas": []string{metaSchemas + "ResourceType"}, "id": "User", "name": "User", "endpoint": "/Users", "schema": userSchema,
		"description":      "An account of the area.",
		"schemaExtensions": []object{{"schema": loginSchema, "required": false}},
		"meta":             object{"resourceType": "ResourceType", "location": scimRoot(c) + "/ResourceTypes/User"},
	}
}

func (s *service) listScimSchemas(c *call) (*answer, error) {
	return s.described(c, listed(schemaOfUsers(c), schemaOfLogins(c)))
}

func (s *service) getScimSchema(c *call) (*answer, error) {
	if lowered(c.PathValue("schema")) == lowered(loginSchema) {
		return s.described(c, schemaOfLogins(c))
	}
	return s.describedAs(c, "schema", c.PathValue("schema"), schemaOfUsers(c))
}

// keptAttribute describes one that is kept (RFC 7643, section 7).
func keptAttribute(name, kind, description string, parts ...object) object {
	x := object{
		"name": name, "type": kind, "multiValued": false, "description": description, "required": false, "caseExact": false,
		"mutability": "readWrite", "returned": "default", "uniqueness": "none",
	}
	if len(parts) > 0 {
		x["subAttributes"] = parts
	}
	return x
}

func schemaOfUsers(c *call) object {
	userName := keptAttribute("userName", "string", "The account's name, 1 to 254 bytes, unique within the instance.")
	userName["required"], userName["uniqueness"] = true, "server"
	emails := keptAttribute("emails", "complex", "E-mail addresses: 16 at most.",
		keptAttribute("value", "string", "The address."), keptAttribute("type", "string", "Such as work or home."),
		keptAttribute("primary", "boolean", "It is the preferred one."), keptAttribute("display", "string", "How to show it."))
	emails["multiValued"] = true
	return object{
		"schemas": []string{metaSchemas + "Schema"}, "id": userSchema, "name": "User",
		"description": "An account. These attributes are kept, and externalId; the others of RFC 7643 are taken and passed over, and so are texts of more than 254 bytes.",
		"attributes": []object{
			userName,
			keptAttribute("active", "boolean", "The account is not blocked. It stays false while no seat is free."),
			keptAttribute("name", "complex", "The parts of the person's name.",
				keptAttribute("formatted", "string", "The full name."), keptAttribute("familyName", "string", "The last name."),
				keptAttribute("givenName", "string", "The first name."), keptAttribute("middleName", "string", "The middle names."),
				keptAttribute("honorificPrefix", "string", "Such as Dr."), keptAttribute("honorificSuffix", "string", "Such as III.")),
			keptAttribute("displayName", "string", "The name to show."),
			emails,
		},
		"meta": object{"resourceType": "Schema", "location": scimRoot(c) + "/Schemas/" + userSchema},
	}
}

func schemaOfLogins(c *call) object {
	attributes := []object{
		keptAttribute("allowed", "boolean", "The account is active, its instance is activated and its contract is in force."),
		keptAttribute("reason", "string", "Why not, as a code."), keptAttribute("message", "string", "Why not, in words for the person."),
	}
	for _, x := range attributes {
		x["mutability"] = "readOnly"
	}
	return object{
		"schemas": []string{metaSchemas + "Schema"}, "id": loginSchema, "name": "Login", "description": "Whether the user may log in.", "attributes": attributes,
		"meta": object{"resourceType": "Schema", "location": scimRoot(c) + "/Schemas/" + loginSchema},
	}
}

// scimRoot is the address that the directory was given.
func scimRoot(c *call) string {
	return scimPath + "instances/" + c.PathValue("serial") + "/" + c.PathValue("area")
}

// listed is a whole list of resources.
func listed(all ...object) object {
	return object{"schemas": []string{listSchema}, "totalResults": len(all), "startIndex": 1, "itemsPerPage": len(all), "Resources": all}
}

// describedAs answers the one resource of its kind, if that is the one that is asked for.
func (s *service) describedAs(c *call, kind, id string, one object) (*answer, error) {
	a, err := s.described(c, one)
	if err == nil && lowered(id) != lowered(one["id"].(string)) {
		return nil, problemf(apiv1.CodeRouteNotFound, "There is no %s %.200q; there is %s.", kind, id, one["id"])
	}
	return a, err
}

// described answers what is the same for every area that is there.
func (s *service) described(c *call, o object) (*answer, error) {
	if _, err := s.directory(c); err != nil {
		return nil, err
	}
	return ok(o), nil
}
