// Programs in Go. `scripts/test go` repeats these tests with each older release.
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { kvsZoo } from "../js/command.mjs";
import { assertEchoes, folder, started, templates, write } from "../js/sources.mjs";

test("the template echo.go solves the first challenge", () => assertEchoes("echo.go"));

/** Sends new values to all servers every 100 ms, in goroutines, and repeats them until they are confirmed. */
const broadcast = `package main

import (
	"bufio"
	"encoding/json"
	"fmt"
	"math/rand"
	"os"
	"sync"
	"time"
)

type body = map[string]any

var (
	lock    sync.Mutex
	me      string
	others  []string
	values  = map[float64]bool{}
	waiting = map[float64]chan body{}
	last    = float64(rand.Intn(1e9))
)

func send(to string, content body) {
	line, _ := json.Marshal(body{"src": me, "dest": to, "body": content})
	fmt.Println(string(line))
}

// Sends a request and waits for the reply, as Maelstrom's SyncRPC does.
func ask(to string, content body) bool {
	replies := make(chan body, 1)
	lock.Lock()
	last++
	content["msg_id"] = last
	waiting[last] = replies
	lock.Unlock()
	send(to, content)
	select {
	case <-replies:
		return true
	case <-time.After(300 * time.Millisecond):
		return false
	}
}

func tell(to string) {
	known := map[float64]bool{}
	for range time.Tick(100 * time.Millisecond) {
		lock.Lock()
		fresh := []float64{}
		for value := range values {
			if !known[value] {
				fresh = append(fresh, value)
			}
		}
		lock.Unlock()
		if len(fresh) > 0 && ask(to, body{"type": "tell", "messages": fresh}) {
			for _, value := range fresh {
				known[value] = true
			}
		}
	}
}

func handle(from string, got body) {
	lock.Lock()
	defer lock.Unlock()
	if id, isReply := got["in_reply_to"].(float64); isReply {
		if replies := waiting[id]; replies != nil {
			replies <- got
			delete(waiting, id)
		}
		return
	}
	reply := body{"type": got["type"].(string) + "_ok", "in_reply_to": got["msg_id"]}
	switch got["type"] {
	case "init":
		me = got["node_id"].(string)
		for _, name := range got["node_ids"].([]any) {
			if name != me {
				go tell(name.(string))
			}
		}
	case "broadcast":
		values[got["message"].(float64)] = true
	case "tell":
		for _, value := range got["messages"].([]any) {
			values[value.(float64)] = true
		}
	case "read":
		var all []float64
		for value := range values {
			all = append(all, value)
		}
		reply["messages"] = all
	}
	send(from, reply)
}

func main() {
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		var message struct {
			Src  string
			Body body
		}
		if err := json.Unmarshal(lines.Bytes(), &message); err != nil {
			panic(err)
		}
		go handle(message.Src, message.Body)
	}
}
`;

test("goroutines, tickers and timeouts follow the simulated time", () => {
  write("right/go.mod", "module right\n\ngo 1.21\n");
  write("right/cmd/broadcast/main.go", broadcast);
  assert.deepEqual(kvsZoo(folder, "judge", "right", "--challenge", "lossy", "--seeds", "10"), {
    status: 0,
    stdout: "passed\n",
    stderr: "",
  });
});

test("a wrong program in Go fails in the same way each time", () => {
  // Doesn't wait for the reply, so a lost message is never repeated.
  write("wrong.go", broadcast.replace("case <-replies:\n\t\treturn true", "default:\n\t\treturn true"));
  const judge = () => kvsZoo(folder, "judge", "wrong.go", "--challenge", "lossy", "--seeds", "20", "--page", "/");
  const found = judge();
  assert.match(found.stdout, /^failed: run \d+ of wrong\.go\n\n.* lacks \d+/, found.stderr);
  // The last line names a new file.
  const [first, second] = [found, judge()].map(({ stdout }) => stdout.replace(/.*\n$/, ""));
  assert.equal(second, first);
});

test("a panic is shown with its place", () => {
  write("panic.go", 'package main\n\nfunc main() {\n\tvar names map[string]int\n\tnames["n0"] = 1\n}\n');
  assert.match(
    kvsZoo(folder, "judge", "panic.go").stdout,
    /exit code 2: panic: assignment to entry in nil map \(panic\.go:5\)/,
  );
  write("typo.go", "package main\n\nfunc main() { x }\n");
  const { status, stderr } = kvsZoo(folder, "judge", "typo.go");
  assert.deepEqual([status, /typo\.go:3:15: .*x/.test(stderr)], [2, true], stderr);
});

test("an unknown release of Go is refused in a sentence", async () => {
  const file = join(folder, "echo.wasm");
  const { status, stderr } = spawnSync("go", ["build", "-o", file, "echo.go"], {
    cwd: templates,
    encoding: "utf8",
    env: { ...process.env, GOOS: "wasip1", GOARCH: "wasm" },
  });
  assert.equal(status, 0, stderr);
  const bytes = readFileSync(file);
  // No function calls this import then.
  bytes.write("poll_oneofg", bytes.indexOf("poll_oneoff"));
  const step = await started(bytes);
  assert.match(step("0 0 1 {}"), /^stop this release of Go is not supported\. Go 1\.22 to 1\.26 are/);
});
