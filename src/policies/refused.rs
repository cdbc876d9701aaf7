//! The functions that a policy may not call. Each would make two runs over one blueprint differ: it asks the clock, chance, the
//! network, the machine, or a file beside the input.

/// A function that is refused.
pub struct Refused {
    /// Its name.
    pub name: &'static str,
    /// How many arguments it takes.
    pub arguments: u8,
    /// What it asks, in a phrase behind "it".
    pub asks: &'static str,
    /// What to do instead.
    pub instead: &'static str,
}

const FILES: &str = "write the value into the test itself, or load the files as `data` with `--data`";

/// The functions that are refused, by name.
pub const REFUSED: &[Refused] = &[
    Refused {
        name: "http.send",
        arguments: 1,
        asks: "uses the network",
        instead: "fetch the response first, and pass it to the policy as a file with `--data`",
    },
    Refused {
        name: "net.lookup_ip_addr",
        arguments: 1,
        asks: "uses the network",
        instead: "pass the addresses to the policy as a file with `--data`",
    },
    Refused {
        name: "opa.runtime",
        arguments: 0,
        asks: "reads the environment of the process",
        instead: "pass the values to the policy as a file with `--data`",
    },
    Refused {
        name: "parse_combined_config_files",
        arguments: 1,
        asks: "reads files other than the input",
        instead: FILES,
    },
    Refused {
        name: "parse_config",
        arguments: 2,
        asks: "is specific to conftest and reads formats other than YAML and JSON",
        instead: FILES,
    },
    Refused { name: "parse_config_file", arguments: 1, asks: "reads a file other than the input", instead: FILES },
    Refused {
        name: "rand.intn",
        arguments: 2,
        asks: "returns a random value",
        instead: "remove the call: two runs on one blueprint must report the same findings",
    },
    Refused {
        name: "time.now_ns",
        arguments: 0,
        asks: "reads the clock",
        instead: "pass the date as a file with `--data`: two runs on one blueprint must report the same findings",
    },
    Refused {
        name: "uuid.rfc4122",
        arguments: 1,
        asks: "returns a random value",
        instead: "remove the call: two runs on one blueprint must report the same findings",
    },
];

/// The refused function of that name.
pub fn find(name: &str) -> Option<&'static Refused> {
    REFUSED.iter().find(|refused| refused.name == name)
}
