//! Same-zone routing is on only where it cannot overload a zone.

use crate::support::Shell;

const BASE: &str = "apiVersion: hagen.dev/v1
kind: Blueprint
metadata: {name: kiosk}
regions: {home: {role: primary, zones: [a, b, c]}}
services:
  client: {image: 'example.com/client:1', port: 8080, replicas: {min: 3}, needs: {services.server: {timeout: 5s}}}
  server: {image: 'example.com/server:1', port: 8080, replicas: {min: 6}}
";

fn render(overlay: &str) -> Shell {
    let shell = Shell::with_overlay(BASE, overlay);
    shell.run("render b.yaml o.yaml -o out").exits(0);
    shell
}

fn prefers_same_zone(shell: &Shell) -> bool {
    shell.object("out/home", "Service", "server")["spec"]["trafficDistribution"].is_string()
}

#[test]
fn the_default_follows_the_load_of_the_busiest_pod() {
    for (services, expected) in [
        ("client: {replicas: {min: 3}}", true),
        ("client: {replicas: {min: 1}}", false),
        // Two of four clients share a zone: 150%.
        ("client: {replicas: {min: 4}}", false),
        // Four of ten: 120%.
        ("client: {replicas: {min: 10}}", true),
        // At eight pods, two carry a third: 134%.
        ("server: {replicas: {max: 18}, autoscale: {cpu: 60%}}", false),
        ("server: {replicas: {min: 12, max: 36}, autoscale: {cpu: 60%}}", true),
        // Clients in the zones a and b, servers in a and c: 150%.
        ("client: {replicas: {min: 2}}, server: {replicas: {min: 2}}", false),
        ("server: {replicas: {min: 2}}", true),
        ("client: {spread: {zone: none}}", false),
        ("server: {spread: {zone: none}}", false),
        ("client: {needs: null}", false),
        (
            "nightly: {image: 'example.com/job:1', schedule: '0 2 * * *', needs: {services.server: {}}}",
            false,
        ),
        ("server: {sameZoneRouting: false}", false),
    ] {
        assert_eq!(
            prefers_same_zone(&render(&format!("services: {{{services}}}"))),
            expected,
            "{services}"
        );
    }
}

#[test]
fn forced_routing_warns_of_an_overload() {
    let uneven = render("services: {client: {replicas: {min: 1}}, server: {sameZoneRouting: true}}");
    assert!(prefers_same_zone(&uneven));
    uneven
        .run("validate b.yaml o.yaml")
        .prints("BP668")
        .prints("`client` can send one pod 300% of the average");
    render("services: {server: {sameZoneRouting: true}}")
        .run("validate b.yaml o.yaml")
        .lacks("BP668");
}

#[test]
fn the_mesh_follows_the_same_choice() {
    for is_on in [true, false] {
        let mesh = "edge: {mesh: {kind: istio, dataPlane: cni}}";
        let shell = render(&format!("{mesh}\nservices: {{server: {{sameZoneRouting: {is_on}}}}}"));
        let rule = shell.object("out/home", "DestinationRule", "server");
        assert_eq!(
            rule["spec"]["trafficPolicy"]["loadBalancer"]["localityLbSetting"]["enabled"] != false,
            is_on
        );
    }
}
