// Programs in C, which `zig cc` compiles.
import { test } from "node:test";
import { assertEchoes } from "../js/sources.mjs";

test("the template echo.c solves the first challenge", () => assertEchoes("echo.c"));
