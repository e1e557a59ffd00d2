//! Histories in the formats of other tools, with their verdicts.

/// For each history: what it tests, the verdict, and the text.
pub(crate) const HISTORIES: &[(&str, &str, &str)] = &[
    (
        "maps, one a line",
        "linearizable",
        "{:process 0, :type :invoke, :f :write, :value 3}
         {:process 1, :type :invoke, :f :read, :value nil}
         {:process 1, :type :ok, :f :read, :value nil}
         {:process 0, :type :ok, :f :write, :value 3}",
    ),
    (
        "the read comes after the write has returned",
        "not linearizable",
        "{:process 0, :type :invoke, :f :write, :value 3}
         {:process 0, :type :ok, :f :write, :value 3}
         {:process 1, :type :invoke, :f :read}
         {:process 1, :type :ok, :f :read, :value nil}",
    ),
    (
        "a vector of maps with tags, comments, commas and line breaks",
        "linearizable",
        "; a history\n[#jepsen.history.Op{:index 0, :time 1.5, :process 0, :type :invoke, :f :cas, :value [nil 1], \
         :error [:a {:b #{1}}]},
         {:process 0 :type :ok
          :f :cas ; it worked
          :value [nil 1]}, #_{:process 9} {:process :nemesis :type :info :f :start :value nil}]",
    ),
    (
        "a list; a failed write has no effect",
        "linearizable",
        "({:type :invoke, :f :write, :value 3, :process 0} {:type :fail, :f :write, :value 3, :process 0}
          {:type :invoke, :f :read, :value nil, :process 0} {:type :ok, :f :read, :value nil, :process 0})",
    ),
    (
        "in a map, a failed cas may have any cause",
        "linearizable",
        "{:process 0 :type :invoke :f :write :value 1}{:process 0 :type :ok :f :write :value 1}
         {:process 0 :type :invoke :f :cas :value [1 2]}{:process 0 :type :fail :f :cas :value [1 2]}",
    ),
    (
        "in a log, too",
        "linearizable",
        "INFO  jepsen.util - 0\t:invoke\t:write\t1\nINFO  jepsen.util - 0\t:ok\t:write\t1\r
         INFO  jepsen.util - 0\t:invoke\t:cas\t[1 2]\nINFO  jepsen.util - 0\t:fail\t:cas\t[1 2]\n",
    ),
    (
        "a log with unrelated lines, and a read that timed out",
        "linearizable",
        "INFO  jepsen.core - Worker 0 starting\n\
         2024-02-02 15:57:22,123 INFO jepsen worker 1 - jepsen.util 0 :invoke :write 1
         INFO  jepsen.util - :nemesis\t:info\t:start\tnil\nINFO  jepsen.util - 1\t:invoke\t:read\tnil
         INFO  jepsen.util - 1\t:fail\t:read\t:timed-out\nINFO  jepsen.util - 0\t:ok\t:write\t1",
    ),
    (
        "a write of unknown outcome may take effect late",
        "linearizable",
        "INFO jepsen.util - 0 :invoke :write 1\nINFO jepsen.util - 0 :info :write :timed-out
         INFO jepsen.util - 1 :invoke :read nil\nINFO jepsen.util - 1 :ok :read nil
         INFO jepsen.util - 1 :invoke :read nil\nINFO jepsen.util - 1 :ok :read 1",
    ),
    (
        "a write of unknown outcome can't be undone",
        "not linearizable",
        "INFO jepsen.util - 0 :invoke :write 1\nINFO jepsen.util - 0 :info :write :timed-out
         INFO jepsen.util - 1 :invoke :read nil\nINFO jepsen.util - 1 :ok :read 1
         INFO jepsen.util - 1 :invoke :read nil\nINFO jepsen.util - 1 :ok :read nil",
    ),
    (
        "a write without a return may have taken effect",
        "linearizable",
        "INFO jepsen.util - 0 :invoke :write 1\nINFO jepsen.util - 1 :invoke :read nil\nINFO jepsen.util - 1 :ok :read \
         1",
    ),
    (
        "texts; a missing key reads as the empty text",
        "linearizable",
        "{:process 0, :type :invoke, :f :get, :key \"0\", :value nil}\n\
         {:process 0, :type :ok, :f :get, :key \"0\", :value \"\"}
         {:process 0, :type :invoke, :f :append, :key \"0\", :value \"x 0 0 y\"}
         {:process 0, :type :ok, :f :append, :key \"0\", :value \"x 0 0 y\"}
         {:process 1, :type :invoke, :f :append, :key \"0\", :value \"x 1 0 y\"}
         {:process 1, :type :ok, :f :append, :key \"0\", :value \"x 1 0 y\"}
         {:process 0, :type :invoke, :f :get, :key \"0\", :value nil}
         {:process 0, :type :ok, :f :get, :key \"0\", :value \"x 0 0 yx 1 0 y\"}",
    ),
    (
        "keys are independent",
        "not linearizable",
        "{:process 0, :type :invoke, :f :put, :key \"a\", :value \"1\"}\n\
         {:process 0, :type :ok, :f :put, :key \"a\", :value \"1\"}
         {:process 0, :type :invoke, :f :get, :key \"b\", :value nil}\n\
         {:process 0, :type :ok, :f :get, :key \"b\", :value \"1\"}",
    ),
    (
        "the same in JSON, and a key that was deleted",
        "linearizable",
        r#"{"process":0,"type":"invoke","f":"put","key":"k","value":"v","time":12.5}
           {"process":0,"type":"ok","f":"put","key":"k","value":"v"}

           {"process":"nemesis","type":"info","f":"kill"}
           {"process":0,"type":"invoke","f":"delete","key":"k"}
           {"process":0,"type":"ok","f":"delete","key":"k"}
           {"process":0,"type":"invoke","f":"get","key":"k"}
           {"process":0,"type":"ok","f":"get","key":"k","value":null}"#,
    ),
    (
        "a read of two values matches no text",
        "not linearizable",
        "{\"process\":0,\"type\":\"invoke\",\"f\":\"get\",\"key\":\"k\"}\n\
         {\"process\":0,\"type\":\"ok\",\"f\":\"get\",\"key\":\"k\",\"value\":[\"a\",\"b\"]}",
    ),
    (
        "a counter",
        "not linearizable",
        "{:process 0 :type :invoke :f :add :value 2} {:process 0 :type :ok :f :add :value 2}
         {:process 0 :type :invoke :f :read} {:process 0 :type :ok :f :read :value 1}",
    ),
    (
        "a whole store",
        "not linearizable",
        "{:process 0 :type :invoke :f :set :key :a :value 2} {:process 0 :type :ok :f :set :key :a :value 2}
         {:process 0 :type :invoke :f :list} {:process 0 :type :ok :f :list :value [:a]}
         {:process 0 :type :invoke :f :size} {:process 0 :type :ok :f :size :value 0}",
    ),
    // ---- independent keys
    (
        "each key is a register of its own",
        "linearizable",
        "{:process 0, :type :invoke, :f :write, :value [1 10], :time 1, :index 0}
         {:process 0, :type :ok, :f :write, :value [1 10], :time 2, :index 1}
         {:process 1, :type :invoke, :f :write, :value [2 20], :time 3, :index 2}
         {:process 1, :type :ok, :f :write, :value [2 20], :time 4, :index 3}
         {:process 0, :type :invoke, :f :read, :value [1 nil], :time 5, :index 4}
         {:process 0, :type :ok, :f :read, :value [1 10], :time 6, :index 5}",
    ),
    (
        "a cas of one key",
        "not linearizable",
        "{:process 0, :type :invoke, :f :write, :value [1 10]} {:process 0, :type :ok, :f :write, :value [1 10]}
         {:process 0, :type :invoke, :f :cas, :value [1 [10 11]]} {:process 0, :type :ok, :f :cas, :value [1 [10 11]]}
         {:process 1, :type :invoke, :f :read, :value [1 nil]} {:process 1, :type :ok, :f :read, :value [1 10]}",
    ),
    (
        "a cas without any read names its key, too",
        "linearizable",
        "{:process 0, :type :invoke, :f :write, :value [1 10]} {:process 0, :type :ok, :f :write, :value [1 10]}
         {:process 0, :type :invoke, :f :cas, :value [1 [10 11]]} {:process 0, :type :ok, :f :cas, :value [1 [10 11]]}",
    ),
    (
        "keys in JSON, which are texts",
        "not linearizable",
        concat!(
            r#"[{"process":0,"type":"invoke","f":"write","value":["x",1]}, "#,
            r#"{"process":0,"type":"ok","f":"write","value":["x",1]},"#,
            "\n",
            r#"{"process":0,"type":"invoke","f":"cas","value":["x",[1,2]]}, "#,
            r#"{"process":0,"type":"ok","f":"cas","value":["x",[1,2]]},"#,
            "\n",
            r#"{"process":1,"type":"invoke","f":"read","value":["x",null]}, "#,
            r#"{"process":1,"type":"ok","f":"read","value":["x",1]}]"#,
        ),
    ),
    (
        "Maelstrom's lin-kv; what failed has an error",
        "linearizable",
        "2021-02-26 23:39:01,300{GMT}\tINFO\t[jepsen worker 1] jepsen.util: 1\t:invoke\t:write\t[0 2]
         2021-02-26 23:39:01,303{GMT}\tINFO\t[jepsen worker 1] jepsen.util: 1\t:ok\t:write\t[0 2]
         2021-02-26 23:39:01,526{GMT}\tINFO\t[jepsen worker 0] jepsen.util: 0\t:invoke\t:cas\t[0 [2 1]]
         2021-02-26 23:39:01,527{GMT}\tINFO\t[jepsen worker 0] jepsen.util: 0\t:fail\t:cas\t[0 [2 1]]\t\
         [11 \"no leader\"]
         2021-02-26 23:39:01,526{GMT}\tINFO\t[jepsen worker 0] jepsen.util: 0\t:invoke\t:read\t[0 nil]
         2021-02-26 23:39:01,527{GMT}\tINFO\t[jepsen worker 0] jepsen.util: 0\t:ok\t:read\t[0 2]",
    ),
    (
        "a register of pairs is read without a key",
        "not linearizable",
        "{:process 0, :type :invoke, :f :write, :value [1 10]} {:process 0, :type :ok, :f :write, :value [1 10]}
         {:process 0, :type :invoke, :f :write, :value [2 20]} {:process 0, :type :ok, :f :write, :value [2 20]}
         {:process 1, :type :invoke, :f :read, :value nil} {:process 1, :type :ok, :f :read, :value [1 10]}",
    ),
    // ---- log files
    (
        "the error of a failed cas is not a value",
        "not linearizable",
        "INFO jepsen.util - 0 :invoke :cas [nil 2]\nINFO jepsen.util - 0 :fail :cas [nil 2] :connection-refused
         INFO jepsen.util - 1 :invoke :read nil\nINFO jepsen.util - 1 :ok :read 2",
    ),
    (
        "a cas that failed with an exception says nothing about the value",
        "linearizable",
        "INFO jepsen.util - 0 :invoke :cas [nil 2]\nINFO jepsen.util - 0 :fail :cas [nil 2] java.net.ConnectException: \
         Connection refused (x",
    ),
    (
        "a comment after a reply",
        "linearizable",
        "INFO jepsen.util - 0 :invoke :write 1\nINFO jepsen.util - 0 :ok :write 1
         INFO jepsen.util - 1 :invoke :read nil\nINFO jepsen.util - 1 :ok :read 1 [:late \"answered\"]",
    ),
    (
        "jepsen.log, with unrelated lines and a stack trace",
        "not linearizable",
        "2025-03-02 11:20:02,090{GMT}\tINFO\t[jepsen test runner] jepsen.core: Relative time begins now
         2025-03-02 11:20:02,100{GMT}\tINFO\t[jepsen worker 0] jepsen.util: 0\t:invoke\t:write\t7
         2025-03-02 11:20:02,105{GMT}\tINFO\t[jepsen nemesis] jepsen.util: :nemesis\t:info\t:start\t{\"n1\" #{\"n2\"}}
         2025-03-02 11:20:02,107{GMT}\tWARN\t[jepsen worker 1] jepsen.generator.interpreter: Process 1 crashed
         java.lang.RuntimeException: x
         \tat jepsen.util$timeout.invoke(util.clj:1)
         2025-03-02 11:20:02,108{GMT}\tINFO\t[jepsen worker 0] jepsen.util: Waiting for nodes
         2025-03-02 11:20:02,110{GMT}\tINFO\t[jepsen worker 0] jepsen.util: 0\t:ok\t:write\t7
         2025-03-02 11:20:02,120{GMT}\tINFO\t[jepsen worker 1] jepsen.util: 1\t:invoke\t:read\tnil
         2025-03-02 11:20:02,121{GMT}\tINFO\t[jepsen worker 1] jepsen.util: 1\t:ok\t:read\tnil",
    ),
    (
        "the console of 2018, in colors, and a log that begins with the time",
        "linearizable",
        "\u{1b}[34mINFO\u{1b}[0;39m [2018-06-07 13:14:12,057] jepsen worker 0 - jepsen.util 0\t:invoke\t:write\t4
         INFO [2018-06-07 13:14:12,062] jepsen worker 0 - jepsen.util 0\t:ok\t:write\t\u{1b}[1m4\u{1b}[0m
         INFO [2018-06-07 13:14:12,581] jepsen worker 1 - jepsen.util 1\t:invoke\t:read\tnil
         INFO [2018-06-07 13:14:12,584] jepsen worker 1 - jepsen.util 1\t:ok\t:read\t4",
    ),
    (
        "a log that begins with the time",
        "linearizable",
        "[2021-02-08 11:17:57] INFO jepsen.util: 0 :invoke :write 4\n[2021-02-08 11:17:58] INFO jepsen.util: 0 :ok \
         :write 4",
    ),
    (
        "the log of Jepsen 0.3.12 and later",
        "not linearizable",
        "2026-05-04 09:00:00,000{GMT}\tINFO\t[main] jepsen.core: Running test
         2026-05-04 09:00:01,000{GMT}\tINFO\t[jepsen worker 0] jepsen.print: 0\t:invoke\t:write\t4
         2026-05-04 09:00:02,000{GMT}\tINFO\t[jepsen worker 0] jepsen.print: 0\t:ok\t:write\t4
         2026-05-04 09:00:03,000{GMT}\tINFO\t[jepsen worker 0] jepsen.print: 0\t:invoke\t:write\t5
         2026-05-04 09:00:04,000{GMT}\tINFO\t[jepsen worker 0] jepsen.print: 0\t:ok\t:write\t5
         2026-05-04 09:00:05,000{GMT}\tINFO\t[jepsen worker 1] jepsen.print: 1\t:invoke\t:read\tnil
         2026-05-04 09:00:06,000{GMT}\tINFO\t[jepsen worker 1] jepsen.print: 1\t:ok\t:read\t4",
    ),
    (
        "1.0 is 1, as in JSON",
        "linearizable",
        "0 :invoke :write 1\n0 :ok :write 1\n0 :invoke :read nil\n0 :ok :read 1.0",
    ),
    (
        "1.50 is 1.5",
        "linearizable",
        "0 :invoke :write 1.5\n0 :ok :write 1.5\n0 :invoke :read nil\n0 :ok :read 1.50",
    ),
    (
        "10.0 is not 1",
        "not linearizable",
        "0 :invoke :write 1\n0 :ok :write 1\n0 :invoke :read nil\n0 :ok :read 10.0",
    ),
    (
        "a log as JSON",
        "not linearizable",
        concat!(
            r#"{"@timestamp":"2025-03-02T11:20:02Z","message":"Relative time begins now","#,
            r#""logger_name":"jepsen.core","level":"INFO"}"#,
            "\n",
            r#"{"message":"0\t:invoke\t:read\tnil","logger_name":"jepsen.util","thread_name":"jepsen worker 0"}"#,
            "\n",
            r#"{"message":"0\t:ok\t:read\t4","logger_name":"jepsen.util","thread_name":"jepsen worker 0"}"#,
        ),
    ),
    (
        "history.txt; a comment of several lines",
        "not linearizable",
        "0\t:invoke\t:write\t1\n0\t:info\t:write\t1\tjava.net.SocketTimeoutException: Read timed out
         \tat jepsen.util$timeout.invoke(util.clj:1)
         :nemesis\t:info\t:start\tnil
         1\t:invoke\t:read\tnil\n1\t:ok\t:read\t1\n1\t:invoke\t:read\tnil\n1\t:ok\t:read\tnil",
    ),
    // ---- maps
    (
        "numbers that are longer than 64 bits",
        "not linearizable",
        "{:process 0, :type :invoke, :f :write, :value 18446744073709551617} \
         {:process 0, :type :ok, :f :write, :value 18446744073709551617}
         {:process 0, :type :invoke, :f :read, :value nil} \
         {:process 0, :type :ok, :f :read, :value 18446744073709551618}",
    ),
    (
        "the same number, written in two ways",
        "linearizable",
        "{:process 0, :type :invoke, :f :write, :value 18446744073709551617N} \
         {:process 0, :type :ok, :f :write, :value nil}
         {:process 0, :type :invoke, :f :read, :value nil} \
         {:process 0, :type :ok, :f :read, :value 18446744073709551617}",
    ),
    (
        "long numbers in JSON",
        "not linearizable",
        concat!(
            r#"{"process":0,"type":"invoke","f":"write","value":18446744073709551617} "#,
            r#"{"process":0,"type":"ok","f":"write","value":18446744073709551617}"#,
            "\n",
            r#"{"process":0,"type":"invoke","f":"read"} "#,
            r#"{"process":0,"type":"ok","f":"read","value":18446744073709551618}"#,
        ),
    ),
    (
        "a number is not its text",
        "not linearizable",
        r#"{"process":0,"type":"invoke","f":"write","value":1} {"process":0,"type":"ok","f":"write","value":1.0}
           {"process":0,"type":"invoke","f":"read"} {"process":0,"type":"ok","f":"read","value":"1"}"#,
    ),
    (
        "processes with names",
        "not linearizable",
        r#"{"process":"c1","type":"invoke","f":"put","key":"x","value":"1"}
           {"process":"c1","type":"ok","f":"put","key":"x","value":"1"}
           {"process":"c2","type":"invoke","f":"get","key":"x"}
           {"process":"c2","type":"ok","f":"get","key":"x","value":null}"#,
    ),
    (
        "operations of the nemesis are ignored",
        "linearizable",
        "{:process :nemesis, :type :info, :f nil, :value nil}
         {:process :nemesis, :type :info, :f :start, :value {:a {:b {:c {:d {:e {:f {:g {:h {:i 1}}}}}}}}}}
         {:process :nemesis, :type :log, :f [1 2], :value #<Thread x>, :value 7}
         {:process 0, :type :invoke, :f :write, :value 1}
         {:process 0, :type :ok, :f :write, :value 1, \
         :exception {:via [{:type java.net.SocketTimeoutException :at [x$y invoke \"y.clj\" 12]}]},
          :debug #object[clojure.lang.Agent 0x1f \"a\\\"b\"], :re #\"\\d+\", :c \\{, \
          :error #<Timeout java.lang.X: <a> -> b>}",
    ),
    (
        "the nemesis in JSON, as different tools spell it",
        "linearizable",
        concat!(
            r#"{"process":":nemesis","type":"info","f":null} "#,
            r#"{"process":"Nemesis","type":"info"} "#,
            r#"{"type":":invoke","process":0,"f":":read"}"#,
        ),
    ),
    (
        "a history in a field, with other fields around it",
        "not linearizable",
        r#"{"name": "etcd", "valid?": false,
            "history": [
              {"process": 0, "type": "invoke", "f": "read", "value": null},
              {"process": 0, "type": "ok", "f": "read", "value": 3}
            ], "nodes": ["n1", {"a": []}]}"#,
    ),
    (
        "a history in a field, in EDN",
        "not linearizable",
        "{:valid? false, :history (#jepsen.history.Op{:index 0, :time -1, :process 0, :type :invoke, \
         :f :read, :value nil}
                                   #jepsen.history.Op{:index 1, :time -1, :process 0, :type :ok, \
                                   :f :read, :value 3}), :end nil}",
    ),
    // ---- several keys in one operation
    (
        "batches are atomic",
        "not linearizable",
        "{:process 0, :type :invoke, :f :batch, :value [[:put 1 1] [:put 2 1]]} \
         {:process 0, :type :ok, :f :batch, :value [[:put 1 1] [:put 2 1]]}
         {:process 1, :type :invoke, :f :batch, :value [[:put 1 2] [:put 2 2]]} \
         {:process 2, :type :invoke, :f :batch, :value [[:get 1 nil] [:get 2 nil]]}
         {:process 2, :type :ok, :f :batch, :value [[:get 1 2] [:get 2 1]]} \
         {:process 1, :type :ok, :f :batch, :value [[:put 1 2] [:put 2 2]]}",
    ),
    (
        "a read of several keys need not be atomic by default",
        "linearizable",
        "{:process 0, :type :invoke, :f :put, :key :a, :value 1} {:process 1, :type :invoke, :f :mget, :value [:a :b]}
         {:process 0, :type :ok, :f :put, :key :a, :value 1}
         {:process 0, :type :invoke, :f :put, :key :b, :value 1} {:process 0, :type :ok, :f :put, :key :b, :value 1}
         {:process 1, :type :ok, :f :mget, :value {:a nil, :b 1}}",
    ),
    (
        "in the model `store`, a read of several keys is atomic",
        "not linearizable",
        "; kvs-zoo model: store
         {:process 0, :type :invoke, :f :put, :key :a, :value 1} {:process 1, :type :invoke, :f :mget, :value [:a :b]}
         {:process 0, :type :ok, :f :put, :key :a, :value 1}
         {:process 0, :type :invoke, :f :put, :key :b, :value 1} {:process 0, :type :ok, :f :put, :key :b, :value 1}
         {:process 1, :type :ok, :f :mget, :value {:a nil, :b 1}}",
    ),
    (
        "in the model `cache`, keys may be evicted",
        "linearizable",
        "; kvs-zoo model: cache
         {:process 0, :type :invoke, :f :put, :key :a, :value 1} {:process 0, :type :ok, :f :put, :key :a, :value 1}
         {:process 0, :type :invoke, :f :get, :key :a} {:process 0, :type :ok, :f :get, :key :a, :value nil}",
    ),
];
