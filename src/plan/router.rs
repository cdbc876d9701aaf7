//! How soon HAProxy takes a member out and brings one in, on hosts and on Kubernetes alike.

use crate::blueprint::raw;

/// How many good checks in a row bring a member in.
pub const RISE: u64 = 2;

/// How long a check waits for Patroni's answer, in milliseconds. Patroni answers in a few; one that hangs never does, and each
/// failed check takes all of this time.
pub const TIMEOUT: u64 = 2000;

/// For how long a pool holds its clients at the most, in seconds: below its `query_wait_timeout` of 60 s, which ends them.
pub const HELD: u64 = 45;

/// How long HAProxy tries to reach a member, in milliseconds.
const CONNECT: u64 = 4000;

/// The time between two VRRP announcements of the router that holds the virtual address, in seconds.
pub const ADVERT: u64 = 1;

/// The time between two checks of a router by keepalived, and how long one may take, in seconds.
pub const TRACK: u64 = 2;

/// How many failed checks in a row make a router give the virtual address up. One would let a quick restart move it.
pub const TRACK_FALL: u64 = 2;

/// Until another router holds the virtual address of a lost one, at least and at most, in seconds (X-PT-18).
pub const ADDRESS_MOVES: (u64, u64) = (2 * ADVERT, 4 * ADVERT);

/// The same at most where the machine runs, but its HAProxy or PgBouncer does not answer (X-PT-19).
pub const ADDRESS_GIVEN_UP: u64 = TRACK + TRACK_FALL * TRACK + ADVERT;

/// What takes a member out. Times in milliseconds.
pub struct Detection {
    /// How many bad checks in a row.
    pub fall: u64,
    /// How long a check may take.
    pub timeout: u64,
    /// How long all of it may take.
    pub budget: u64,
}

/// The router must have given up a primary before the next one is there: [`longest`] ≤ `ttl − loopWait` (R-PG-39).
pub fn detection(spec: &raw::Postgres) -> Detection {
    let budget = spec.failover.ttl.millis().saturating_sub(spec.failover.loop_wait.millis());
    Detection { fall: fall(spec.router.interval.millis(), budget), timeout: TIMEOUT, budget }
}

/// How many bad checks in a row fit into a time: three if they do, at least one. Both times in milliseconds.
pub fn fall(interval: u64, budget: u64) -> u64 {
    [3, 2].into_iter().find(|fall| longest(interval, *fall) <= budget).unwrap_or(1)
}

/// How long it takes at most until so many failed checks have taken a member out: it may be lost right after a
/// good check, and each failed one lasts until its timeout (X-PT-17). Everything in milliseconds.
pub fn longest(interval: u64, fall: u64) -> u64 {
    // Whoever cannot be reached at all is waited for until the next check is due.
    let check = TIMEOUT.max(interval.min(CONNECT));
    interval + fall * check + (fall - 1) * fast(interval)
}

/// The time between two checks while a member changes its state, in milliseconds.
pub fn fast(interval: u64) -> u64 {
    interval.min(1000)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Measured with HAProxy 2.6 and a Patroni that was stopped (SIGSTOP): 17 to 19 s with a timeout of 5 s, where this says 19.
    #[test]
    fn every_failed_check_lasts_until_its_timeout() {
        assert_eq!(longest(2000, 3), 2000 + 3 * 2000 + 2 * 1000);
        assert_eq!(longest(6000, 2), 6000 + 2 * 4000 + 1000);
        assert_eq!(longest(500, 1), 500 + 2000);
    }
}
