# `just ready` is what a change must pass before it is pushed; CI runs the same and the real consumers (`.ci/run`).

# Everything that is quick: format, lints, documentation, dependencies, tests, generated files.
ready:
    .ci/quick
    HAGEN_SWEEP=all cargo test

# The tests in tests/ whose names contain one of these words. It leaves out the unit tests, which need a build of their own.
one +names:
    HAGEN_SWEEP=all cargo test --test hagen -- {{names}}

# The tests, then the real programs on what hagen renders.
test:
    HAGEN_SWEEP=all cargo test
    ./tests/run

# The manual as a site, in target/site. It fails on a broken link. Only the first run needs a network.
docs:
    .github/site/build

# The release archive and the wheel, in dist/.
dist *target:
    .github/release/build {{target}}

# The benchmark table of docs/benchmarks.md.
bench:
    ./benches/run

# Writes the generated files anew: the schemas, the reference pages, the output in the manual and that of the examples.
bless:
    # hagen embeds the schema, so it comes first.
    HAGEN_BLESS=1 cargo test --quiet --test hagen -- the_schema_that_editors_read
    HAGEN_BLESS=1 cargo test --quiet --test hagen -- validate::language render::examples check::rules cli::config cli::graph project::
