//! Histories whose times contradict the order of their lines.

use super::report;

/// Writes events as EDN. Each is given as its time, and the rest of its fields.
fn timed(events: &[(u32, &str)]) -> String {
    let line = |(time, fields): &(u32, &str)| format!("{{:time {time} {fields}}}\n");
    events.iter().map(line).collect()
}

const CALL_OF_WRITE: &str = ":process 0 :type :invoke :f :write :value 1";
const END_OF_WRITE: &str = ":process 0 :type :ok :f :write :value 1";
const CALL_OF_READ: &str = ":process 1 :type :invoke :f :read";
const READ_OF_NIL: &str = ":process 1 :type :ok :f :read :value nil";
const READ_OF_ONE: &str = ":process 1 :type :ok :f :read :value 1";

#[test]
fn joined_logs_do_not_hide_a_stale_read() {
    let text = r#"{"process":1,"type":"invoke","f":"get","key":"x","time":30,"index":2}
        {"process":1,"type":"ok","f":"get","key":"x","value":null,"time":40,"index":3}
        {"process":0,"type":"invoke","f":"put","key":"x","value":"1","time":10,"index":0}
        {"process":0,"type":"ok","f":"put","key":"x","value":"1","time":20,"index":1}"#;

    assert_eq!(
        report(text),
        "line 3: `time` is earlier than in line 2, and the history passes in the order of its lines, but fails in that \
         of its times: sort the lines by `time`, or remove that field if the clocks can't be compared"
    );
}

#[test]
fn return_that_is_logged_late_does_not_hide_a_stale_read() {
    let text = timed(&[
        (10, CALL_OF_WRITE),
        (30, CALL_OF_READ),
        (40, READ_OF_NIL),
        (20, END_OF_WRITE),
    ]);

    assert!(report(&text).contains("but fails in that of its times"));
}

#[test]
fn joined_logs_do_not_blame_a_correct_store() {
    let text = timed(&[
        (30, CALL_OF_READ),
        (40, READ_OF_ONE),
        (10, CALL_OF_WRITE),
        (20, END_OF_WRITE),
    ]);

    assert!(report(&text).contains("but passes in that of its times"));
}

#[test]
fn times_that_go_back_are_accepted_if_they_do_not_change_the_verdict() {
    let fresh = timed(&[
        (11, CALL_OF_WRITE),
        (10, CALL_OF_READ),
        (21, END_OF_WRITE),
        (20, READ_OF_ONE),
    ]);
    let stale = timed(&[
        (11, CALL_OF_WRITE),
        (10, END_OF_WRITE),
        (20, CALL_OF_READ),
        (30, READ_OF_NIL),
    ]);

    assert_eq!(report(&fresh), "linearizable");
    assert!(report(&stale).starts_with("not linearizable"));
}

#[test]
fn joined_logs_do_not_hide_a_stale_transaction() {
    let text = timed(&[
        (30, ":process 1 :type :invoke :value [[:r :x nil]]"),
        (40, ":process 1 :type :ok :value [[:r :x nil]]"),
        (10, ":process 0 :type :invoke :value [[:append :x 1]]"),
        (20, ":process 0 :type :ok :value [[:append :x 1]]"),
    ]);

    assert!(report(&text).contains("but fails in that of its times"));
}

#[test]
fn transaction_without_a_call_may_have_begun_at_any_time() {
    let text = timed(&[
        (40, ":type :ok :value [[:r :x nil]]"),
        (20, ":type :ok :value [[:append :x 1]]"),
    ]);

    assert_eq!(report(&text), "strict serializability holds");
}

#[test]
fn dates_and_timestamps_count_as_times() {
    for (field, times) in [
        ("timestamp", ["3", "4", "1", "2"]),
        ("time", ["09:00:03Z", "09:00:04Z", "10:00:01+01:00", "10:00:02+01:00"]),
        ("time", ["09:00:00.3", "09:00:00.4", "09:00:00.1", "09:00:00.2"]),
    ] {
        let day = if field == "time" { "2027-01-05 " } else { "" };
        let events = [CALL_OF_READ, READ_OF_NIL, CALL_OF_WRITE, END_OF_WRITE];
        let lines = events.iter().zip(times);
        let text: String = lines
            .map(|(event, time)| format!("{{:{field} \"{day}{time}\" {event}}}"))
            .collect::<Vec<_>>()
            .join("\n");

        assert!(report(&text).contains("but fails in that of its times"), "{text}");
    }
}
