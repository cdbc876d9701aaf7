//! HAProxy's health-check timing, on hosts and on Kubernetes.

use crate::blueprint::raw;

/// The consecutive successful checks that mark a member up.
pub(crate) const RISE: u64 = 2;

/// The check timeout, in milliseconds. A healthy Patroni responds in a few; a hung one uses all of it on every check.
pub(crate) const TIMEOUT: u64 = 2000;

/// For how long a pool holds its clients at the most, in seconds: below its `query_wait_timeout` of 60 s, which ends
/// them.
pub(crate) const HELD: u64 = 45;

/// HAProxy's connect timeout, in milliseconds.
const CONNECT: u64 = 4000;

/// The time between two VRRP announcements of the router that holds the virtual address, in seconds.
pub(crate) const ADVERT: u64 = 1;

/// The time between two checks of a router by keepalived, and how long one may take, in seconds.
pub(crate) const TRACK: u64 = 2;

/// The consecutive failed checks after which a router releases the virtual address. With 1, a quick restart would move
/// it.
pub(crate) const TRACK_FALL: u64 = 2;

/// Until another router holds the virtual address of a lost one, at least and at most, in seconds (X-PT-18).
pub(crate) const ADDRESS_MOVES: (u64, u64) = (2 * ADVERT, 4 * ADVERT);

/// The same at most where the machine runs, but its HAProxy or PgBouncer does not answer (X-PT-19).
pub(crate) const ADDRESS_GIVEN_UP: u64 = TRACK + TRACK_FALL * TRACK + ADVERT;

/// The settings that mark a member down. Times are in milliseconds.
pub(crate) struct Detection {
    /// Consecutive failed checks.
    pub fall: u64,
    /// The timeout of one check.
    pub timeout: u64,
    /// The limit on the total detection time.
    pub budget: u64,
}

/// The router must drop a primary before its successor is promoted: `max_detection_time` ≤ `ttl − loopWait` (R-PG-39).
pub(crate) fn detection_settings(spec: &raw::Postgres) -> Detection {
    let budget = spec
        .failover
        .ttl
        .millis()
        .saturating_sub(spec.failover.loop_wait.millis());
    Detection {
        fall: fall_count(spec.router.interval.millis(), budget),
        timeout: TIMEOUT,
        budget,
    }
}

/// The number of failed checks, from one to three, that fits into `budget`. Times are in milliseconds.
pub(crate) fn fall_count(interval: u64, budget: u64) -> u64 {
    [3, 2]
        .into_iter()
        .find(|fall| max_detection_time(interval, *fall) <= budget)
        .unwrap_or(1)
}

/// The worst-case time to mark a member down, in milliseconds: it fails just after a good check, and each failed check
/// times out (X-PT-17).
pub(crate) fn max_detection_time(interval: u64, fall: u64) -> u64 {
    // A connection attempt to an unreachable member lasts until the next check is due.
    let check = TIMEOUT.max(interval.min(CONNECT));
    interval + fall * check + (fall - 1) * fast_interval(interval)
}

/// The time between two checks while a member changes its state, in milliseconds.
pub(crate) fn fast_interval(interval: u64) -> u64 {
    interval.min(1000)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Measured with HAProxy 2.6 and a Patroni that was stopped (SIGSTOP): 17 to 19 s with a timeout of 5 s, where this
    /// says 19.
    #[test]
    fn every_failed_check_lasts_until_its_timeout() {
        assert_eq!(max_detection_time(2000, 3), 2000 + 3 * 2000 + 2 * 1000);
        assert_eq!(max_detection_time(6000, 2), 6000 + 2 * 4000 + 1000);
        assert_eq!(max_detection_time(500, 1), 500 + 2000);
    }
}
