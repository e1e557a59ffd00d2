//! Example histories, written as Jepsen's operation maps in EDN.

use super::Example;

pub(super) const EXAMPLES: &[Example] = &[
    Example {
        name: "a read may miss a concurrent write",
        verdict: "linearizable",
        text: "{:process 0, :type :invoke, :f :write, :value 3}
               {:process 1, :type :invoke, :f :read, :value nil}
               {:process 1, :type :ok, :f :read, :value nil}
               {:process 0, :type :ok, :f :write, :value 3}",
    },
    Example {
        name: "the read comes after the write has returned",
        verdict: "not linearizable",
        text: "{:process 0, :type :invoke, :f :write, :value 3}
               {:process 0, :type :ok, :f :write, :value 3}
               {:process 1, :type :invoke, :f :read}
               {:process 1, :type :ok, :f :read, :value nil}",
    },
    Example {
        name: "a vector of maps with tags, comments, commas and line breaks",
        verdict: "linearizable",
        text: "; a history
               [#jepsen.history.Op{:index 0, :time 1.5, :process 0, :type :invoke, :f :cas, :value [nil 1], \
               :error [:a {:b #{1}}]},
               {:process 0 :type :ok
                :f :cas ; it worked
                :value [nil 1]}, #_{:process 9}
               {:process :nemesis :type :info :f :start :value nil}]",
    },
    Example {
        name: "a list; a failed write has no effect",
        verdict: "linearizable",
        text: "({:type :invoke, :f :write, :value 3, :process 0}
                {:type :fail, :f :write, :value 3, :process 0}
                {:type :invoke, :f :read, :value nil, :process 0}
                {:type :ok, :f :read, :value nil, :process 0})",
    },
    Example {
        name: "a failed cas may have any cause",
        verdict: "linearizable",
        text: "{:process 0 :type :invoke :f :write :value 1}{:process 0 :type :ok :f :write :value 1}
               {:process 0 :type :invoke :f :cas :value [1 2]}{:process 0 :type :fail :f :cas :value [1 2]}",
    },
    Example {
        name: "texts; a missing key reads as the empty text",
        verdict: "linearizable",
        text: r#"{:process 0, :type :invoke, :f :get, :key "0", :value nil}
                 {:process 0, :type :ok, :f :get, :key "0", :value ""}
                 {:process 0, :type :invoke, :f :append, :key "0", :value "x 0 0 y"}
                 {:process 0, :type :ok, :f :append, :key "0", :value "x 0 0 y"}
                 {:process 1, :type :invoke, :f :append, :key "0", :value "x 1 0 y"}
                 {:process 1, :type :ok, :f :append, :key "0", :value "x 1 0 y"}
                 {:process 0, :type :invoke, :f :get, :key "0", :value nil}
                 {:process 0, :type :ok, :f :get, :key "0", :value "x 0 0 yx 1 0 y"}"#,
    },
    Example {
        name: "keys are independent",
        verdict: "not linearizable",
        text: r#"{:process 0, :type :invoke, :f :put, :key "a", :value "1"}
                 {:process 0, :type :ok, :f :put, :key "a", :value "1"}
                 {:process 0, :type :invoke, :f :get, :key "b", :value nil}
                 {:process 0, :type :ok, :f :get, :key "b", :value "1"}"#,
    },
    Example {
        name: "a counter returns a wrong sum",
        verdict: "not linearizable",
        text: "{:process 0 :type :invoke :f :add :value 2}
               {:process 0 :type :ok :f :add :value 2}
               {:process 0 :type :invoke :f :read}
               {:process 0 :type :ok :f :read :value 1}",
    },
    Example {
        name: "the size of a store misses a key",
        verdict: "not linearizable",
        text: "{:process 0 :type :invoke :f :set :key :a :value 2}
               {:process 0 :type :ok :f :set :key :a :value 2}
               {:process 0 :type :invoke :f :list}
               {:process 0 :type :ok :f :list :value [:a]}
               {:process 0 :type :invoke :f :size}
               {:process 0 :type :ok :f :size :value 0}",
    },
    Example {
        name: "each key is a register of its own",
        verdict: "linearizable",
        text: "{:process 0, :type :invoke, :f :write, :value [1 10], :time 1, :index 0}
               {:process 0, :type :ok, :f :write, :value [1 10], :time 2, :index 1}
               {:process 1, :type :invoke, :f :write, :value [2 20], :time 3, :index 2}
               {:process 1, :type :ok, :f :write, :value [2 20], :time 4, :index 3}
               {:process 0, :type :invoke, :f :read, :value [1 nil], :time 5, :index 4}
               {:process 0, :type :ok, :f :read, :value [1 10], :time 6, :index 5}",
    },
    Example {
        name: "a read of a key misses its cas",
        verdict: "not linearizable",
        text: "{:process 0, :type :invoke, :f :write, :value [1 10]}
               {:process 0, :type :ok, :f :write, :value [1 10]}
               {:process 0, :type :invoke, :f :cas, :value [1 [10 11]]}
               {:process 0, :type :ok, :f :cas, :value [1 [10 11]]}
               {:process 1, :type :invoke, :f :read, :value [1 nil]}
               {:process 1, :type :ok, :f :read, :value [1 10]}",
    },
    Example {
        name: "a cas without any read names its key, too",
        verdict: "linearizable",
        text: "{:process 0, :type :invoke, :f :write, :value [1 10]}
               {:process 0, :type :ok, :f :write, :value [1 10]}
               {:process 0, :type :invoke, :f :cas, :value [1 [10 11]]}
               {:process 0, :type :ok, :f :cas, :value [1 [10 11]]}",
    },
    Example {
        name: "a register of pairs is read without a key",
        verdict: "not linearizable",
        text: "{:process 0, :type :invoke, :f :write, :value [1 10]}
               {:process 0, :type :ok, :f :write, :value [1 10]}
               {:process 0, :type :invoke, :f :write, :value [2 20]}
               {:process 0, :type :ok, :f :write, :value [2 20]}
               {:process 1, :type :invoke, :f :read, :value nil}
               {:process 1, :type :ok, :f :read, :value [1 10]}",
    },
    Example {
        name: "numbers that are longer than 64 bits",
        verdict: "not linearizable",
        text: "{:process 0, :type :invoke, :f :write, :value 18446744073709551617}
               {:process 0, :type :ok, :f :write, :value 18446744073709551617}
               {:process 0, :type :invoke, :f :read, :value nil}
               {:process 0, :type :ok, :f :read, :value 18446744073709551618}",
    },
    Example {
        name: "the same number, written in two ways",
        verdict: "linearizable",
        text: "{:process 0, :type :invoke, :f :write, :value 18446744073709551617N}
               {:process 0, :type :ok, :f :write, :value nil}
               {:process 0, :type :invoke, :f :read, :value nil}
               {:process 0, :type :ok, :f :read, :value 18446744073709551617}",
    },
    Example {
        name: "operations of the nemesis are ignored",
        verdict: "linearizable",
        text: "{:process :nemesis, :type :info, :f nil, :value nil}
               {:process :nemesis, :type :info, :f :start, :value {:a {:b {:c {:d {:e {:f {:g {:h {:i 1}}}}}}}}}}
               {:process :nemesis, :type :log, :f [1 2], :value #<Thread x>, :value 7}
               {:process 0, :type :invoke, :f :write, :value 1}
               {:process 0, :type :ok, :f :write, :value 1, \
               :exception {:via [{:type java.net.SocketTimeoutException :at [x$y invoke \"y.clj\" 12]}]},
                :debug #object[clojure.lang.Agent 0x1f \"a\\\"b\"], :re #\"\\d+\", :c \\{, \
                :error #<Timeout java.lang.X: <a> -> b>}",
    },
    Example {
        name: "a history in a field, in EDN",
        verdict: "not linearizable",
        text: "{:valid? false,
                :history (#jepsen.history.Op{:index 0, :time -1, :process 0, :type :invoke, :f :read, :value nil}
                          #jepsen.history.Op{:index 1, :time -1, :process 0, :type :ok, :f :read, :value 3}),
                :end nil}",
    },
    Example {
        name: "batches are atomic",
        verdict: "not linearizable",
        text: "{:process 0, :type :invoke, :f :batch, :value [[:put 1 1] [:put 2 1]]}
               {:process 0, :type :ok, :f :batch, :value [[:put 1 1] [:put 2 1]]}
               {:process 1, :type :invoke, :f :batch, :value [[:put 1 2] [:put 2 2]]}
               {:process 2, :type :invoke, :f :batch, :value [[:get 1 nil] [:get 2 nil]]}
               {:process 2, :type :ok, :f :batch, :value [[:get 1 2] [:get 2 1]]}
               {:process 1, :type :ok, :f :batch, :value [[:put 1 2] [:put 2 2]]}",
    },
    Example {
        name: "a read of several keys need not be atomic by default",
        verdict: "linearizable",
        text: "{:process 0, :type :invoke, :f :put, :key :a, :value 1}
               {:process 1, :type :invoke, :f :mget, :value [:a :b]}
               {:process 0, :type :ok, :f :put, :key :a, :value 1}
               {:process 0, :type :invoke, :f :put, :key :b, :value 1}
               {:process 0, :type :ok, :f :put, :key :b, :value 1}
               {:process 1, :type :ok, :f :mget, :value {:a nil, :b 1}}",
    },
    Example {
        name: "in the model `store`, a read of several keys is atomic",
        verdict: "not linearizable",
        text: "; kvs-zoo model: store
               {:process 0, :type :invoke, :f :put, :key :a, :value 1}
               {:process 1, :type :invoke, :f :mget, :value [:a :b]}
               {:process 0, :type :ok, :f :put, :key :a, :value 1}
               {:process 0, :type :invoke, :f :put, :key :b, :value 1}
               {:process 0, :type :ok, :f :put, :key :b, :value 1}
               {:process 1, :type :ok, :f :mget, :value {:a nil, :b 1}}",
    },
    Example {
        name: "in the model `cache`, keys may be evicted",
        verdict: "linearizable",
        text: "; kvs-zoo model: cache
               {:process 0, :type :invoke, :f :put, :key :a, :value 1}
               {:process 0, :type :ok, :f :put, :key :a, :value 1}
               {:process 0, :type :invoke, :f :get, :key :a}
               {:process 0, :type :ok, :f :get, :key :a, :value nil}",
    },
];
