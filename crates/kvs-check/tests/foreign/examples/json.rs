//! Example histories, written as JSON.

use super::Example;

pub(super) const EXAMPLES: &[Example] = &[
    Example {
        name: "a deleted key reads as null",
        verdict: "linearizable",
        text: r#"{"process":0,"type":"invoke","f":"put","key":"k","value":"v","time":12.5}
                 {"process":0,"type":"ok","f":"put","key":"k","value":"v"}

                 {"process":"nemesis","type":"info","f":"kill"}
                 {"process":0,"type":"invoke","f":"delete","key":"k"}
                 {"process":0,"type":"ok","f":"delete","key":"k"}
                 {"process":0,"type":"invoke","f":"get","key":"k"}
                 {"process":0,"type":"ok","f":"get","key":"k","value":null}"#,
    },
    Example {
        name: "a read of two values matches no text",
        verdict: "not linearizable",
        text: r#"{"process":0,"type":"invoke","f":"get","key":"k"}
                 {"process":0,"type":"ok","f":"get","key":"k","value":["a","b"]}"#,
    },
    Example {
        name: "keys in JSON, which are texts",
        verdict: "not linearizable",
        text: r#"[{"process":0,"type":"invoke","f":"write","value":["x",1]},
                 {"process":0,"type":"ok","f":"write","value":["x",1]},
                 {"process":0,"type":"invoke","f":"cas","value":["x",[1,2]]},
                 {"process":0,"type":"ok","f":"cas","value":["x",[1,2]]},
                 {"process":1,"type":"invoke","f":"read","value":["x",null]},
                 {"process":1,"type":"ok","f":"read","value":["x",1]}]"#,
    },
    Example {
        name: "a log as JSON",
        verdict: "not linearizable",
        text: r#"{"@timestamp":"2025-03-02T11:20:02Z","message":"Relative time begins now",
                  "logger_name":"jepsen.core","level":"INFO"}
                 {"message":"0\t:invoke\t:read\tnil","logger_name":"jepsen.util","thread_name":"jepsen worker 0"}
                 {"message":"0\t:ok\t:read\t4","logger_name":"jepsen.util","thread_name":"jepsen worker 0"}"#,
    },
    Example {
        name: "long numbers in JSON",
        verdict: "not linearizable",
        text: r#"{"process":0,"type":"invoke","f":"write","value":18446744073709551617}
                 {"process":0,"type":"ok","f":"write","value":18446744073709551617}
                 {"process":0,"type":"invoke","f":"read"}
                 {"process":0,"type":"ok","f":"read","value":18446744073709551618}"#,
    },
    Example {
        name: "a number is not its text",
        verdict: "not linearizable",
        text: r#"{"process":0,"type":"invoke","f":"write","value":1}
                 {"process":0,"type":"ok","f":"write","value":1.0}
                 {"process":0,"type":"invoke","f":"read"}
                 {"process":0,"type":"ok","f":"read","value":"1"}"#,
    },
    Example {
        name: "processes with names",
        verdict: "not linearizable",
        text: r#"{"process":"c1","type":"invoke","f":"put","key":"x","value":"1"}
                 {"process":"c1","type":"ok","f":"put","key":"x","value":"1"}
                 {"process":"c2","type":"invoke","f":"get","key":"x"}
                 {"process":"c2","type":"ok","f":"get","key":"x","value":null}"#,
    },
    Example {
        name: "the nemesis in JSON, as different tools spell it",
        verdict: "linearizable",
        text: r#"{"process":":nemesis","type":"info","f":null}
                 {"process":"Nemesis","type":"info"}
                 {"type":":invoke","process":0,"f":":read"}"#,
    },
    Example {
        name: "a history in a field, with other fields around it",
        verdict: "not linearizable",
        text: r#"{"name": "etcd", "valid?": false,
                  "history": [
                    {"process": 0, "type": "invoke", "f": "read", "value": null},
                    {"process": 0, "type": "ok", "f": "read", "value": 3}
                  ], "nodes": ["n1", {"a": []}]}"#,
    },
];
