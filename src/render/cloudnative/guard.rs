//! Keeps a new, empty database from getting tables until its archive has accepted it.
//!
//! The operator has no hook that could hold back `initdb`. But its plugin refuses the first WAL file if the archive
//! holds another database, and the operator removes a marker file after the first success. An event trigger waits for
//! either sign, and then removes itself.

/// It lies in `pg_catalog`, because some migration tools refuse a database with an unknown schema. The operator's own
/// statements run as a superuser, and must not wait. The text has no dollar sign, which Kubernetes and Flux expand.
const BODY: &str = "\
DECLARE
  is_superuser boolean := (SELECT rolsuper FROM pg_roles WHERE rolname = session_user);
BEGIN
  FOR attempt IN 0..60 LOOP
    PERFORM pg_stat_clear_snapshot();
    IF (pg_stat_file('.check-empty-wal-archive', true)).size IS NULL
        OR (SELECT archived_count > 0 FROM pg_stat_archiver) THEN
      IF pg_try_advisory_xact_lock(hashtext('hagen_archive_guard')) THEN
        DROP EVENT TRIGGER IF EXISTS hagen_archive_guard;
        DROP FUNCTION IF EXISTS pg_catalog.hagen_archive_guard();
      END IF;
      RETURN;
    END IF;
    IF is_superuser THEN RETURN; END IF;
    IF attempt = 0 THEN PERFORM pg_switch_wal(); END IF;
    PERFORM pg_sleep(1);
  END LOOP;
  RAISE 'this database is new and empty, and its archive holds another one or cannot be written'
    USING HINT = 'To get the other back, use hagen recover plan --restore. To start empty, raise backup.generation.';
END";

/// The statements for `postInitApplicationSQL`.
pub(super) fn guard_statements() -> [String; 2] {
    let function = format!(
        "CREATE FUNCTION pg_catalog.hagen_archive_guard() RETURNS event_trigger\n\
         LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS '\n{}'\n",
        BODY.replace('\'', "''")
    );
    let trigger = "CREATE EVENT TRIGGER hagen_archive_guard ON ddl_command_start \
                   EXECUTE FUNCTION pg_catalog.hagen_archive_guard()";
    [function, trigger.to_owned()]
}
