// read-dashboard FILE decodes a dashboard with Grafana's own types. It refuses unknown, missing and mistyped fields.
package main

import (
	"encoding/json"
	"log"
	"os"

	"github.com/grafana/grafana-foundation-sdk/go/cog"
	"github.com/grafana/grafana-foundation-sdk/go/dashboard"
	"github.com/grafana/grafana-foundation-sdk/go/prometheus"
	"github.com/grafana/grafana-foundation-sdk/go/stat"
	"github.com/grafana/grafana-foundation-sdk/go/timeseries"
)

func must(err error) {
	// The SDK reports success as an empty list of errors.
	if err != nil && err.Error() != "" {
		log.Fatal(err)
	}
}

func main() {
	runtime := cog.NewRuntime()
	runtime.RegisterPanelcfgVariant(stat.VariantConfig())
	runtime.RegisterPanelcfgVariant(timeseries.VariantConfig())
	text, err := os.ReadFile(os.Args[1])
	must(err)
	var board dashboard.Dashboard
	must(board.UnmarshalJSONStrict(text))
	// The SDK reads these parts of a panel leniently, or stops at them, so each is decoded again.
	var parts struct{ Panels []map[string]json.RawMessage }
	must(json.Unmarshal(text, &parts))
	for _, panel := range parts.Panels {
		must(new(dashboard.FieldConfigSource).UnmarshalJSONStrict(panel["fieldConfig"]))
		var targets []json.RawMessage
		if panel["targets"] != nil {
			must(json.Unmarshal(panel["targets"], &targets))
		}
		for _, target := range targets {
			must(new(prometheus.Dataquery).UnmarshalJSONStrict(target))
		}
		delete(panel, "targets")
		rest, err := json.Marshal(panel)
		must(err)
		must(new(dashboard.PanelOrRowPanel).UnmarshalJSONStrict(rest))
	}
}
