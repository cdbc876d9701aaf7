# shellcheck shell=sh disable=SC2154
# Asks for the history of timeline 1, which never exists, and prints the plugin's status (F-RC-11).
ask_plugin() {
    log=$(timeout "$limit" /controller/manager wal-restore --log-level=trace 00000001.history /dev/null 2>&1)
    [ $? != 124 ] || log="code = Unavailable"
    printf %s "$log" | grep -o "code = [A-Za-z]*" | sed -n "1s/code = //p"
}
# After the plugin has reached the end of an archive, it answers OutOfRange once, without asking the object store.
probe() {
    answer=$(ask_plugin)
    [ "$answer" != OutOfRange ] || answer=$(ask_plugin)
    echo "$answer"
}
