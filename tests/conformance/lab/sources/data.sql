-- The data of every source. The services' login runs this file.
CREATE TABLE written (n bigint PRIMARY KEY, id bigserial UNIQUE, at timestamptz NOT NULL DEFAULT clock_timestamp());

CREATE EXTENSION pg_trgm;
CREATE SCHEMA sales;
CREATE TYPE sales.tier AS ENUM ('basic', 'gold');
CREATE TABLE sales.customers (id int GENERATED ALWAYS AS IDENTITY PRIMARY KEY, name text, tier sales.tier DEFAULT 'basic');
CREATE INDEX ON sales.customers USING gin (name gin_trgm_ops);
-- Under the locale C, these names sort in another order, and ILIKE does not fold the accented letter.
INSERT INTO sales.customers (name) VALUES ('Zoe'), ('Émile'), ('adam');
CREATE MATERIALIZED VIEW sales.tiers AS SELECT tier, count(*) FROM sales.customers GROUP BY tier;

CREATE TABLE sales."Order Lines" (n int, price float8, details jsonb) PARTITION BY RANGE (n);
CREATE TABLE sales.early_lines PARTITION OF sales."Order Lines" FOR VALUES FROM (0) TO (500);
CREATE TABLE sales.late_lines PARTITION OF sales."Order Lines" DEFAULT;
INSERT INTO sales."Order Lines" SELECT n, n / 7.0, jsonb_build_object('n', n) FROM generate_series(1, 1000) n;

CREATE SEQUENCE sales.invoices INCREMENT 10;
SELECT setval('sales.invoices', 4711);
SELECT lo_from_bytea(70001, convert_to(repeat('scan', 5000), 'UTF8'));

GRANT CREATE ON DATABASE :"DBNAME" TO analyst;
GRANT USAGE ON SCHEMA sales TO analyst;
GRANT SELECT ON sales.customers TO analyst;
ALTER DATABASE :"DBNAME" SET search_path = public, sales;
ALTER ROLE CURRENT_USER SET work_mem = '7MB';

-- A copy of this table waits while the new cluster has the role `hold`, so that a trial can act in the middle of the copy.
CREATE FUNCTION is_released() RETURNS boolean LANGUAGE plpgsql AS $$
BEGIN
    WHILE EXISTS (SELECT FROM pg_roles WHERE rolname = 'hold') LOOP
        PERFORM pg_sleep(0.5);
    END LOOP;
    RETURN true;
END $$;
CREATE TABLE gate (n int CHECK (is_released()));
INSERT INTO gate VALUES (1);
