#![no_main]

libfuzzer_sys::fuzz_target!(|text: &str| hagen::fuzzing::substitute_variables(text));
