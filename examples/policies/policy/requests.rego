# Checks memory requests, which the scheduler uses to place pods. Written in Rego v0, like many existing policies.
package requests

containers[container] {
	container := input.spec.template.spec.containers[_]
}

warn[msg] {
	container := containers[_]
	not container.resources.requests.memory
	msg := sprintf("`%s` of %s asks for no memory", [container.name, input.metadata.name])
}

deny_half[msg] {
	container := containers[_]
	limit := units.parse_bytes(container.resources.limits.memory)
	request := units.parse_bytes(container.resources.requests.memory)
	limit > 2 * request
	msg := sprintf("`%s` may use more than twice the memory that it asks for", [container.name])
}
