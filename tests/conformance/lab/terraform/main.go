// A stand-in for a Terraform provider that no package registry carries. The real terraform asks it for its schema and checks a
// configuration against that. The schema is schema.json beside this program, in the format of `terraform providers schema -json`.
// Of the provider's own checks it makes two: read-only attributes, and the allowed values that the file lists under `values`.
package main

import (
	"context"
	"encoding/json"
	"fmt"
	"log"
	"os"
	"path/filepath"
	"slices"
	"sort"
	"strings"

	"github.com/hashicorp/terraform-plugin-go/tfprotov6"
	"github.com/hashicorp/terraform-plugin-go/tfprotov6/tf6server"
	"github.com/hashicorp/terraform-plugin-go/tftypes"
)

type attribute struct {
	Type       json.RawMessage `json:"type"`
	NestedType *struct {
		Attributes  map[string]attribute `json:"attributes"`
		NestingMode string               `json:"nesting_mode"`
	} `json:"nested_type"`
	Required, Optional, Computed, Sensitive bool
	WriteOnly                               bool `json:"write_only"`
}

type block struct {
	Attributes map[string]attribute `json:"attributes"`
	BlockTypes map[string]struct {
		NestingMode string `json:"nesting_mode"`
		Block       block  `json:"block"`
		MinItems    int64  `json:"min_items"`
		MaxItems    int64  `json:"max_items"`
	} `json:"block_types"`
}

type schema struct {
	Version int64 `json:"version"`
	Block   block `json:"block"`
}

type file struct {
	ProviderSchemas map[string]struct {
		Provider          schema            `json:"provider"`
		ResourceSchemas   map[string]schema `json:"resource_schemas"`
		DataSourceSchemas map[string]schema `json:"data_source_schemas"`
	} `json:"provider_schemas"`
	// resource type -> path.of.attribute -> what it may be
	Values map[string]map[string][]string `json:"values"`
}

var (
	attributeNesting = map[string]tfprotov6.SchemaObjectNestingMode{"single": tfprotov6.SchemaObjectNestingModeSingle,
		"list": tfprotov6.SchemaObjectNestingModeList, "set": tfprotov6.SchemaObjectNestingModeSet, "map": tfprotov6.SchemaObjectNestingModeMap}
	blockNesting = map[string]tfprotov6.SchemaNestedBlockNestingMode{"single": tfprotov6.SchemaNestedBlockNestingModeSingle,
		"list": tfprotov6.SchemaNestedBlockNestingModeList, "set": tfprotov6.SchemaNestedBlockNestingModeSet,
		"map": tfprotov6.SchemaNestedBlockNestingModeMap, "group": tfprotov6.SchemaNestedBlockNestingModeGroup}
)

func sorted[V any](m map[string]V) []string {
	names := make([]string, 0, len(m))
	for name := range m {
		names = append(names, name)
	}
	sort.Strings(names)
	return names
}

func attributes(from map[string]attribute) (to []*tfprotov6.SchemaAttribute) {
	for _, name := range sorted(from) {
		a := from[name]
		out := &tfprotov6.SchemaAttribute{Name: name, Required: a.Required, Optional: a.Optional, Computed: a.Computed, Sensitive: a.Sensitive, WriteOnly: a.WriteOnly}
		if a.NestedType != nil {
			out.NestedType = &tfprotov6.SchemaObject{Attributes: attributes(a.NestedType.Attributes), Nesting: attributeNesting[a.NestedType.NestingMode]}
		} else {
			t, err := tftypes.ParseJSONType(a.Type) //nolint:staticcheck // the only reader of this format there is
			if err != nil {
				log.Fatalf("%s: %s", name, err)
			}
			out.Type = t
		}
		to = append(to, out)
	}
	return to
}

func (b block) proto() *tfprotov6.SchemaBlock {
	out := &tfprotov6.SchemaBlock{Attributes: attributes(b.Attributes)}
	for _, name := range sorted(b.BlockTypes) {
		n := b.BlockTypes[name]
		out.BlockTypes = append(out.BlockTypes, &tfprotov6.SchemaNestedBlock{TypeName: name, Block: n.Block.proto(),
			Nesting: blockNesting[n.NestingMode], MinItems: n.MinItems, MaxItems: n.MaxItems})
	}
	return out
}

func protos(from map[string]schema) map[string]*tfprotov6.Schema {
	to := map[string]*tfprotov6.Schema{}
	for name, s := range from {
		to[name] = s.proto()
	}
	return to
}
func (s schema) proto() *tfprotov6.Schema {
	return &tfprotov6.Schema{Version: s.Version, Block: s.Block.proto()}
}

// What is not written here is never called by validate, test and plan; a call would end the program, and be seen.
type server struct {
	tfprotov6.ProviderServer
	schema *tfprotov6.GetProviderSchemaResponse
	values map[string]map[string][]string
	fixed  map[string]map[string]bool
}

// fixed: the attributes that are computed and nothing else, by their path.
func (b block) fixed(path string, out map[string]bool) map[string]bool {
	fixed(b.Attributes, path, out)
	for name, n := range b.BlockTypes {
		n.Block.fixed(path+name+".", out)
	}
	return out
}
func fixed(from map[string]attribute, path string, out map[string]bool) {
	for name, a := range from {
		out[path+name] = a.Computed && !a.Optional
		if a.NestedType != nil && !out[path+name] {
			fixed(a.NestedType.Attributes, path+name+".", out)
		}
	}
}

func (s server) GetMetadata(context.Context, *tfprotov6.GetMetadataRequest) (*tfprotov6.GetMetadataResponse, error) {
	return &tfprotov6.GetMetadataResponse{ServerCapabilities: s.schema.ServerCapabilities}, nil
}
func (s server) GetProviderSchema(context.Context, *tfprotov6.GetProviderSchemaRequest) (*tfprotov6.GetProviderSchemaResponse, error) {
	return s.schema, nil
}
func (s server) GetResourceIdentitySchemas(context.Context, *tfprotov6.GetResourceIdentitySchemasRequest) (*tfprotov6.GetResourceIdentitySchemasResponse, error) {
	return &tfprotov6.GetResourceIdentitySchemasResponse{}, nil
}
func (s server) StopProvider(context.Context, *tfprotov6.StopProviderRequest) (*tfprotov6.StopProviderResponse, error) {
	return &tfprotov6.StopProviderResponse{}, nil
}
func (s server) ValidateProviderConfig(_ context.Context, r *tfprotov6.ValidateProviderConfigRequest) (*tfprotov6.ValidateProviderConfigResponse, error) {
	return &tfprotov6.ValidateProviderConfigResponse{PreparedConfig: r.Config}, nil
}
func (s server) ValidateDataResourceConfig(context.Context, *tfprotov6.ValidateDataResourceConfigRequest) (*tfprotov6.ValidateDataResourceConfigResponse, error) {
	return &tfprotov6.ValidateDataResourceConfigResponse{}, nil
}

func (s server) ValidateResourceConfig(_ context.Context, r *tfprotov6.ValidateResourceConfigRequest) (*tfprotov6.ValidateResourceConfigResponse, error) {
	out := &tfprotov6.ValidateResourceConfigResponse{}
	config, err := r.Config.Unmarshal(s.schema.ResourceSchemas[r.TypeName].ValueType())
	if err != nil {
		return nil, err
	}
	err = tftypes.Walk(config, func(path *tftypes.AttributePath, v tftypes.Value) (bool, error) {
		var names []string
		for _, step := range path.Steps() {
			if name, ok := step.(tftypes.AttributeName); ok {
				names = append(names, string(name))
			}
		}
		// Terraform itself lets it pass; a provider's SDK refuses it.
		if s.fixed[r.TypeName][strings.Join(names, ".")] && !v.IsNull() {
			out.Diagnostics = append(out.Diagnostics, &tfprotov6.Diagnostic{Severity: tfprotov6.DiagnosticSeverityError, Attribute: path,
				Summary: "read only", Detail: strings.Join(names, ".") + " is what the provider answers; it cannot be set"})
			return false, nil
		}
		allowed := s.values[r.TypeName][strings.Join(names, ".")]
		if allowed == nil || v.IsNull() || !v.IsKnown() || !v.Type().Is(tftypes.String) {
			return true, nil
		}
		var text string
		if err := v.As(&text); err != nil {
			return false, err
		}
		if !slices.Contains(allowed, text) {
			out.Diagnostics = append(out.Diagnostics, &tfprotov6.Diagnostic{Severity: tfprotov6.DiagnosticSeverityError, Attribute: path,
				Summary: "no such value", Detail: fmt.Sprintf("%s is %q; the provider's documentation has: %s", strings.Join(names, "."), text, strings.Join(allowed, ", "))})
		}
		return true, nil
	})
	return out, err
}

func main() {
	self, err := os.Executable()
	if err != nil {
		log.Fatal(err)
	}
	text, err := os.ReadFile(filepath.Join(filepath.Dir(self), "schema.json"))
	if err != nil {
		log.Fatal(err)
	}
	var f file
	if err := json.Unmarshal(text, &f); err != nil {
		log.Fatal(err)
	}
	for name, p := range f.ProviderSchemas {
		only := map[string]map[string]bool{}
		for name, r := range p.ResourceSchemas {
			only[name] = r.Block.fixed("", map[string]bool{})
		}
		s := server{values: f.Values, fixed: only, schema: &tfprotov6.GetProviderSchemaResponse{Provider: p.Provider.proto(), ResourceSchemas: protos(p.ResourceSchemas),
			DataSourceSchemas: protos(p.DataSourceSchemas), ServerCapabilities: &tfprotov6.ServerCapabilities{}}}
		if err := tf6server.Serve(name, func() tfprotov6.ProviderServer { return s }); err != nil {
			log.Fatal(err)
		}
		return
	}
}
