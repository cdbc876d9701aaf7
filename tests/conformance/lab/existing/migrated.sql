-- The objects and values that a dump, a change of owner or a checksum can get wrong.
CREATE SCHEMA "Sales, EU";
CREATE TYPE mood AS ENUM ('sad', 'glad');
CREATE TYPE pair AS (a int, b text);
CREATE TYPE span AS RANGE (subtype = float8);
CREATE DOMAIN positive AS int CHECK (VALUE > 0);
CREATE TABLE orders (
    id serial PRIMARY KEY, customer citext, name text, price money, weight float8, ratio float4, placed timestamptz, waited interval,
    photo bytea, details jsonb, mood mood, pair pair, span span, amount positive, dropped int, "json" regclass);
ALTER TABLE orders DROP dropped;
INSERT INTO orders (customer, name, price, weight, ratio, placed, waited, photo, details, mood, pair, span, amount, "json")
SELECT 'Customer ' || n, 'Ärger ' || n, n, n / 7.0, n / 3.0, '2026-03-29 01:30+00', '-1 day 2 hours', '\x00ff', '{"a": [1, null]}', 'glad',
    ROW(n, 'x')::pair, '[0.1,0.3)', n, 'orders' FROM generate_series(1, 1000) n;
CREATE INDEX ON orders (lower(name));
CREATE STATISTICS order_statistics ON id, amount FROM orders;
CREATE TABLE "Sales, EU"."odd ""name"" 100%; $$
:owner" (id bigint GENERATED ALWAYS AS IDENTITY, "order" int REFERENCES orders, "a%s" text);
CREATE TABLE "Sales, EU".keyless AS SELECT n % 2 AS n FROM generate_series(1, 10) n;
CREATE TABLE columnless ();
INSERT INTO columnless DEFAULT VALUES;
CREATE UNLOGGED TABLE cache AS SELECT 1 AS n, '{}'::json AS plain, E'<?xml version="1.0" encoding="UTF-8"?>\n\n<a/>'::xml AS document;

-- The child gets the late column last, but a restore puts it before the child's own column.
CREATE TABLE parent (a int);
CREATE TABLE child (b int) INHERITS (parent);
ALTER TABLE parent ADD late int;
INSERT INTO child VALUES (1, 2, 3);

CREATE TABLE events (day int PRIMARY KEY, "order" int REFERENCES orders) PARTITION BY RANGE (day);
CREATE TABLE events_early PARTITION OF events FOR VALUES FROM (0) TO (10);
INSERT INTO events VALUES (1, 1);

CREATE SEQUENCE unused START 50;
CREATE VIEW names AS SELECT name FROM orders;
CREATE MATERIALIZED VIEW refreshed AS SELECT now();
CREATE FUNCTION touch() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END';
CREATE TRIGGER touch AFTER INSERT ON events FOR EACH ROW EXECUTE PROCEDURE touch();
CREATE PROCEDURE tidy(INOUT n int, label varchar, details json) LANGUAGE sql AS 'SELECT 1';
CREATE AGGREGATE total(int) (sfunc = int4pl, stype = int);
CREATE AGGREGATE tally(*) (sfunc = int8inc, stype = bigint, initcond = 0);
CREATE OPERATOR === (procedure = int4eq, leftarg = int, rightarg = int);
CREATE TEXT SEARCH CONFIGURATION plain (COPY = simple);
CREATE COLLATION bytes (locale = 'C');

ALTER TABLE orders ENABLE ROW LEVEL SECURITY;
CREATE POLICY first ON orders TO "Reader" USING (id = 1);
GRANT SELECT ON orders TO "Reader";
ALTER DEFAULT PRIVILEGES IN SCHEMA public GRANT SELECT ON TABLES TO "Reader";
ALTER DEFAULT PRIVILEGES REVOKE EXECUTE ON FUNCTIONS FROM PUBLIC;
SELECT lo_from_bytea(7001, convert_to(repeat('large', 500000), 'UTF8')), lo_create(7002);

REVOKE ALL ON DATABASE :"DBNAME" FROM PUBLIC;
GRANT CONNECT ON DATABASE :"DBNAME" TO "Reader";
ALTER DATABASE :"DBNAME" SET TimeZone = 'IST-5:30';
ALTER DATABASE :"DBNAME" SET DateStyle = 'SQL, DMY';
ALTER ROLE CURRENT_USER SET search_path = "$user", public, "Sales, EU";
