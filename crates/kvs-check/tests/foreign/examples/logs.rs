//! Example histories, written as the lines of Jepsen's logs and of its `history.txt`.

use super::Example;

pub(super) const EXAMPLES: &[Example] = &[
    Example {
        name: "in a log, a failed cas may have any cause",
        verdict: "linearizable",
        text: "INFO  jepsen.util - 0\t:invoke\t:write\t1
               INFO  jepsen.util - 0\t:ok\t:write\t1\r
               INFO  jepsen.util - 0\t:invoke\t:cas\t[1 2]
               INFO  jepsen.util - 0\t:fail\t:cas\t[1 2]\n",
    },
    Example {
        name: "a log with unrelated lines, and a read that timed out",
        verdict: "linearizable",
        text: "INFO  jepsen.core - Worker 0 starting
               2024-02-02 15:57:22,123 INFO jepsen worker 1 - jepsen.util 0 :invoke :write 1
               INFO  jepsen.util - :nemesis\t:info\t:start\tnil
               INFO  jepsen.util - 1\t:invoke\t:read\tnil
               INFO  jepsen.util - 1\t:fail\t:read\t:timed-out
               INFO  jepsen.util - 0\t:ok\t:write\t1",
    },
    Example {
        name: "a write of unknown outcome may take effect late",
        verdict: "linearizable",
        text: "INFO jepsen.util - 0 :invoke :write 1
               INFO jepsen.util - 0 :info :write :timed-out
               INFO jepsen.util - 1 :invoke :read nil
               INFO jepsen.util - 1 :ok :read nil
               INFO jepsen.util - 1 :invoke :read nil
               INFO jepsen.util - 1 :ok :read 1",
    },
    Example {
        name: "a write of unknown outcome can't be undone",
        verdict: "not linearizable",
        text: "INFO jepsen.util - 0 :invoke :write 1
               INFO jepsen.util - 0 :info :write :timed-out
               INFO jepsen.util - 1 :invoke :read nil
               INFO jepsen.util - 1 :ok :read 1
               INFO jepsen.util - 1 :invoke :read nil
               INFO jepsen.util - 1 :ok :read nil",
    },
    Example {
        name: "a write without a return may have taken effect",
        verdict: "linearizable",
        text: "INFO jepsen.util - 0 :invoke :write 1
               INFO jepsen.util - 1 :invoke :read nil
               INFO jepsen.util - 1 :ok :read 1",
    },
    Example {
        name: "Maelstrom's lin-kv, with an error after a failed cas",
        verdict: "linearizable",
        text: "2021-02-26 23:39:01,300{GMT}\tINFO\t[jepsen worker 1] jepsen.util: 1\t:invoke\t:write\t[0 2]
               2021-02-26 23:39:01,303{GMT}\tINFO\t[jepsen worker 1] jepsen.util: 1\t:ok\t:write\t[0 2]
               2021-02-26 23:39:01,526{GMT}\tINFO\t[jepsen worker 0] jepsen.util: 0\t:invoke\t:cas\t[0 [2 1]]
               2021-02-26 23:39:01,527{GMT}\tINFO\t[jepsen worker 0] jepsen.util: 0\t:fail\t:cas\t[0 [2 1]]\t\
               [11 \"no leader\"]
               2021-02-26 23:39:01,526{GMT}\tINFO\t[jepsen worker 0] jepsen.util: 0\t:invoke\t:read\t[0 nil]
               2021-02-26 23:39:01,527{GMT}\tINFO\t[jepsen worker 0] jepsen.util: 0\t:ok\t:read\t[0 2]",
    },
    Example {
        name: "the error of a failed cas is not a value",
        verdict: "not linearizable",
        text: "INFO jepsen.util - 0 :invoke :cas [nil 2]
               INFO jepsen.util - 0 :fail :cas [nil 2] :connection-refused
               INFO jepsen.util - 1 :invoke :read nil
               INFO jepsen.util - 1 :ok :read 2",
    },
    Example {
        name: "a cas that failed with an exception says nothing about the value",
        verdict: "linearizable",
        text: "INFO jepsen.util - 0 :invoke :cas [nil 2]
               INFO jepsen.util - 0 :fail :cas [nil 2] java.net.ConnectException: Connection refused (x",
    },
    Example {
        name: "a comment after a reply",
        verdict: "linearizable",
        text: r#"INFO jepsen.util - 0 :invoke :write 1
                 INFO jepsen.util - 0 :ok :write 1
                 INFO jepsen.util - 1 :invoke :read nil
                 INFO jepsen.util - 1 :ok :read 1 [:late "answered"]"#,
    },
    Example {
        name: "jepsen.log, with unrelated lines and a stack trace",
        verdict: "not linearizable",
        text: "2025-03-02 11:20:02,090{GMT}\tINFO\t[jepsen test runner] jepsen.core: Relative time begins now
               2025-03-02 11:20:02,100{GMT}\tINFO\t[jepsen worker 0] jepsen.util: 0\t:invoke\t:write\t7
               2025-03-02 11:20:02,105{GMT}\tINFO\t[jepsen nemesis] jepsen.util: :nemesis\t:info\t:start\t\
               {\"n1\" #{\"n2\"}}
               2025-03-02 11:20:02,107{GMT}\tWARN\t[jepsen worker 1] jepsen.generator.interpreter: Process 1 crashed
               java.lang.RuntimeException: x
               \tat jepsen.util$timeout.invoke(util.clj:1)
               2025-03-02 11:20:02,108{GMT}\tINFO\t[jepsen worker 0] jepsen.util: Waiting for nodes
               2025-03-02 11:20:02,110{GMT}\tINFO\t[jepsen worker 0] jepsen.util: 0\t:ok\t:write\t7
               2025-03-02 11:20:02,120{GMT}\tINFO\t[jepsen worker 1] jepsen.util: 1\t:invoke\t:read\tnil
               2025-03-02 11:20:02,121{GMT}\tINFO\t[jepsen worker 1] jepsen.util: 1\t:ok\t:read\tnil",
    },
    Example {
        name: "the console of 2018, in colors",
        verdict: "linearizable",
        text: "\u{1b}[34mINFO\u{1b}[0;39m [2018-06-07 13:14:12,057] jepsen worker 0 - jepsen.util 0\t:invoke\t:write\t4
               INFO [2018-06-07 13:14:12,062] jepsen worker 0 - jepsen.util 0\t:ok\t:write\t\u{1b}[1m4\u{1b}[0m
               INFO [2018-06-07 13:14:12,581] jepsen worker 1 - jepsen.util 1\t:invoke\t:read\tnil
               INFO [2018-06-07 13:14:12,584] jepsen worker 1 - jepsen.util 1\t:ok\t:read\t4",
    },
    Example {
        name: "a log that begins with the time",
        verdict: "linearizable",
        text: "[2021-02-08 11:17:57] INFO jepsen.util: 0 :invoke :write 4
               [2021-02-08 11:17:58] INFO jepsen.util: 0 :ok :write 4",
    },
    Example {
        name: "the log of Jepsen 0.3.12 and later",
        verdict: "not linearizable",
        text: "2026-05-04 09:00:00,000{GMT}\tINFO\t[main] jepsen.core: Running test
               2026-05-04 09:00:01,000{GMT}\tINFO\t[jepsen worker 0] jepsen.print: 0\t:invoke\t:write\t4
               2026-05-04 09:00:02,000{GMT}\tINFO\t[jepsen worker 0] jepsen.print: 0\t:ok\t:write\t4
               2026-05-04 09:00:03,000{GMT}\tINFO\t[jepsen worker 0] jepsen.print: 0\t:invoke\t:write\t5
               2026-05-04 09:00:04,000{GMT}\tINFO\t[jepsen worker 0] jepsen.print: 0\t:ok\t:write\t5
               2026-05-04 09:00:05,000{GMT}\tINFO\t[jepsen worker 1] jepsen.print: 1\t:invoke\t:read\tnil
               2026-05-04 09:00:06,000{GMT}\tINFO\t[jepsen worker 1] jepsen.print: 1\t:ok\t:read\t4",
    },
    Example {
        name: "1.0 is 1, as in JSON",
        verdict: "linearizable",
        text: "0 :invoke :write 1
               0 :ok :write 1
               0 :invoke :read nil
               0 :ok :read 1.0",
    },
    Example {
        name: "1.50 is 1.5",
        verdict: "linearizable",
        text: "0 :invoke :write 1.5
               0 :ok :write 1.5
               0 :invoke :read nil
               0 :ok :read 1.50",
    },
    Example {
        name: "10.0 is not 1",
        verdict: "not linearizable",
        text: "0 :invoke :write 1
               0 :ok :write 1
               0 :invoke :read nil
               0 :ok :read 10.0",
    },
    Example {
        name: "history.txt; a comment of several lines",
        verdict: "not linearizable",
        text: "0\t:invoke\t:write\t1
               0\t:info\t:write\t1\tjava.net.SocketTimeoutException: Read timed out
               \tat jepsen.util$timeout.invoke(util.clj:1)
               :nemesis\t:info\t:start\tnil
               1\t:invoke\t:read\tnil
               1\t:ok\t:read\t1
               1\t:invoke\t:read\tnil
               1\t:ok\t:read\tnil",
    },
];
