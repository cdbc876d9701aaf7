"""Who may log in to a Cluster that the operator has created. Each part takes the person on call."""
from on_call import expect
from postgres import wait
from regions import PATIENCE, SYSTEM

# The role from docs/cloudnative-pg.md.
REPORTS = "postgres: {main: {kubernetes: {spec: {managed: {roles: [{name: reports, login: true, inRoles: [pg_read_all_data]}]}}}}}\n"


def query_as(region, role, password, database, text):
    login = f"host=127.0.0.1 user={role} dbname={database} password={password}"
    return region.kubelet.execute(region.leader(), "psql", "-XAt", login, "-c", text).strip()


def roles_log_in(me):
    east = me.east
    password = me.lab.password("reports", "password")
    wait("the operator creates the role reports", PATIENCE, lambda: east.sql("SELECT to_regrole('reports')"))
    east.sql(f"ALTER ROLE reports PASSWORD '{password}'")
    rows = query_as(east, "reports", password, SYSTEM, "SELECT count(*) FROM written")
    expect(int(rows) > 0, "a managed role reads the services' database")
    answer = query_as(east, SYSTEM, east.login()["password"], "postgres", "SELECT current_database()")
    expect(answer == "postgres", "the services' role logs in to the database that the fence prefers")


def revoke_the_grant(me):
    """Leaves the privileges that 1.31 gives a Cluster whose initial SQL is not hagen's."""
    me.east.sql(f"REVOKE CONNECT ON DATABASE postgres FROM PUBLIC, {SYSTEM}; GRANT CONNECT ON DATABASE postgres TO streaming_replica")
