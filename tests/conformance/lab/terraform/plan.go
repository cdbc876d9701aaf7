// Enough of a provider for `terraform plan`. An imported resource has a value of its own in every optional argument, as if
// somebody had set them all in the dashboard, so a plan shows each one that the configuration would reset.
package main

import (
	"context"
	"os"

	"github.com/hashicorp/terraform-plugin-go/tfprotov6"
	"github.com/hashicorp/terraform-plugin-go/tftypes"
)

func sample(t tftypes.Type) tftypes.Value {
	switch t := t.(type) {
	case tftypes.Object:
		fields := map[string]tftypes.Value{}
		for name, field := range t.AttributeTypes {
			fields[name] = sample(field)
		}
		return tftypes.NewValue(t, fields)
	case tftypes.Set:
		return tftypes.NewValue(t, []tftypes.Value{sample(t.ElementType)})
	}
	switch {
	case t.Is(tftypes.String):
		return tftypes.NewValue(t, "dashboard")
	case t.Is(tftypes.Bool):
		return tftypes.NewValue(t, true)
	case t.Is(tftypes.Number):
		return tftypes.NewValue(t, 7)
	}
	return tftypes.NewValue(t, nil)
}

// encode drops the write-only arguments, as every provider must.
func encode(schema *tfprotov6.Schema, fields map[string]tftypes.Value) (*tfprotov6.DynamicValue, error) {
	for _, a := range schema.Block.Attributes {
		if a.WriteOnly {
			fields[a.Name] = tftypes.NewValue(a.ValueType(), nil)
		}
	}
	value, err := tfprotov6.NewDynamicValue(schema.ValueType(), tftypes.NewValue(schema.ValueType(), fields))
	return &value, err
}

func (s server) ConfigureProvider(context.Context, *tfprotov6.ConfigureProviderRequest) (*tfprotov6.ConfigureProviderResponse, error) {
	return &tfprotov6.ConfigureProviderResponse{}, nil
}

func (s server) ReadResource(_ context.Context, r *tfprotov6.ReadResourceRequest) (*tfprotov6.ReadResourceResponse, error) {
	return &tfprotov6.ReadResourceResponse{NewState: r.CurrentState}, nil
}

// STANDIN_TARGET names the environment of an imported variable.
func (s server) ImportResourceState(_ context.Context, r *tfprotov6.ImportResourceStateRequest) (*tfprotov6.ImportResourceStateResponse, error) {
	schema, fields := s.schema.ResourceSchemas[r.TypeName], map[string]tftypes.Value{}
	for _, a := range schema.Block.Attributes {
		fields[a.Name] = sample(a.ValueType())
		if a.Name == "target" {
			fields[a.Name] = tftypes.NewValue(a.ValueType(), []tftypes.Value{tftypes.NewValue(tftypes.String, os.Getenv("STANDIN_TARGET"))})
		}
	}
	for _, b := range schema.Block.BlockTypes {
		fields[b.TypeName] = tftypes.NewValue(b.ValueType(), nil)
	}
	state, err := encode(schema, fields)
	return &tfprotov6.ImportResourceStateResponse{ImportedResources: []*tfprotov6.ImportedResource{{TypeName: r.TypeName, State: state}}}, err
}

func (s server) PlanResourceChange(_ context.Context, r *tfprotov6.PlanResourceChangeRequest) (*tfprotov6.PlanResourceChangeResponse, error) {
	schema, fields := s.schema.ResourceSchemas[r.TypeName], map[string]tftypes.Value{}
	proposed, err := r.ProposedNewState.Unmarshal(schema.ValueType())
	if err == nil {
		err = proposed.As(&fields)
	}
	if err != nil {
		return nil, err
	}
	configured := map[string]tftypes.Value{}
	config, err := r.Config.Unmarshal(schema.ValueType())
	if err == nil {
		err = config.As(&configured)
	}
	if err != nil {
		return nil, err
	}
	for _, a := range schema.Block.Attributes {
		// The real provider has defaults for these, which win over the state wherever Terraform sends it no value.
		if r.TypeName == "vercel_project" && a.Computed && a.ValueType().Is(tftypes.Bool) && configured[a.Name].IsNull() {
			fields[a.Name] = tftypes.NewValue(tftypes.Bool, false)
		}
		if a.Computed && fields[a.Name].IsNull() {
			fields[a.Name] = tftypes.NewValue(a.ValueType(), tftypes.UnknownValue)
		}
	}
	state, err := encode(schema, fields)
	return &tfprotov6.PlanResourceChangeResponse{PlannedState: state}, err
}
