import { createRedactor, levelOf, parseFilter } from "@mqb/config/uri";
import { describe, expect, it } from "vitest";
import { createLogger, environmentFilter, type LoggerOptions } from "../src/logger.ts";

function logged(options: Partial<LoggerOptions>, use: (log: ReturnType<typeof createLogger>) => void): string {
  let text = "";
  const redactor = createRedactor();
  redactor.add("hunter22");
  const log = createLogger({
    filter: parseFilter("info")!,
    format: "plain",
    redactor,
    write: (line) => (text += line),
    now: () => 0,
    ...options,
  });
  use(log);
  return text;
}

describe("log lines", () => {
  it("are one line each, with time, level, message and fields", () => {
    expect(
      logged({}, (log) =>
        log.warn("gone", {
          route: "r",
          code: "X",
          hint: "wait",
          stack: "Error\n at f",
          why: "no such host",
          n: 3,
          error: new Error("boom"),
        }),
      ),
    ).toBe(
      '1970-01-01T00:00:00.000Z WARN  r: gone why="no such host" n=3 error="boom"\n  hint: wait\n  Error\n   at f\n',
    );
  });

  it("can be brief, with a recurring line once per minute", () => {
    let time = 0;
    const text = logged({ format: "brief", now: () => time }, (log) => {
      log.info("created t");
      for (time of [0, 59_000, 61_000])
        log.warn("gone: boom", { route: "r", code: "X", n: 3, error: new Error("boom") });
    });
    expect(text).toBe("created t\nwarning: gone: boom n=3\nwarning: gone: boom n=3\n");
  });

  it("do not repeat a cause that the message has", () => {
    expect(logged({}, (log) => log.error("dropped: boom", { error: new Error("boom") }))).toMatch(/dropped: boom\n$/);
  });

  it("can be JSON", () => {
    const text = logged({ format: "json" }, (log) =>
      log.error("x", { error: new Error("a", { cause: new Error("b") }) }),
    );
    expect(JSON.parse(text)).toEqual({ time: "1970-01-01T00:00:00.000Z", level: "error", message: "x", error: "a: b" });
  });

  it("omit entries below the level", () => {
    const all = (log: ReturnType<typeof createLogger>) => {
      log.debug("d");
      log.info("i");
      log.warn("w");
      log.error("e");
    };
    expect(logged({ filter: parseFilter("warn")! }, all).match(/[dwie]\n/g)).toEqual(["w\n", "e\n"]);
    expect(logged({ filter: parseFilter("off")! }, all)).toBe("");
  });

  it.each(["plain", "json"] as const)("contain no secret (%s)", (format) => {
    const text = logged({ format }, (log) =>
      log.info("connect to db://u:pw-1234@h/d failed", {
        url: "http://h?token=abc123",
        deep: { password: "is hunter22" },
      }),
    );
    expect(text).not.toMatch(/hunter22|pw-1234|abc123/);
    expect(text).toContain("***");
  });

  it.each(["plain", "json"] as const)("contain no secret with characters that are escaped in quotes (%s)", (format) => {
    const secret = 'pa"ss\\word';
    const redactor = createRedactor();
    redactor.add(secret);
    const text = logged({ format, redactor }, (log) =>
      log.info("x", { error: new Error(`refused ${secret}`), text: `is ${secret}`, deep: { list: [secret] } }),
    );
    expect(text).not.toContain("word");
    expect(text.match(/\*\*\*/g)).toHaveLength(3);
  });

  it.each(["plain", "json"] as const)("contain no secret that is a number (%s)", (format) => {
    const redactor = createRedactor();
    redactor.learn({ password: 12345678, token: 123456789012345678901n });
    const text = logged({ format, redactor }, (log) =>
      log.info("x", { n: 12345678, rows: 4711, deep: { list: [12345678, 123456789012345678901n] } }),
    );
    expect(text).not.toContain("12345678");
    expect(text).toContain("4711");
    expect(text.match(/\*\*\*/g)).toHaveLength(3);
  });

  it.each(["\n", "\r", "\r\n", "\u2028", "\u001b[2K\u001b[1G"])("cannot be faked by %j in a message", (fake) => {
    const text = logged({}, (log) => log.info(`a${fake}1970 ERROR b`));
    expect(text.split(/[\n\r\u2028\u2029]/).filter((line) => line.startsWith("1970"))).toHaveLength(1);
    expect(text).not.toContain("\u001b");
  });
});

describe("the log level", () => {
  const seen = (text: string, module?: string): string | undefined => {
    const filter = parseFilter(text);
    return filter && levelOf(filter, module);
  };

  it("is read from a name or a filter list", () => {
    expect(
      ["info", "WARN", "trace", "off", "warn,kafka=debug", "kafka=debug", "loud", ""].map((one) => seen(one)),
    ).toEqual(["info", "warn", "debug", "off", "warn", "info", undefined, undefined]);
  });

  it("can be set per module, in any spelling", () => {
    expect(seen("warn,kafka=debug", "kafka")).toBe("debug");
    expect(seen("warn,mq_bridge::endpoints::dir-spool=off", "dir_spool")).toBe("off");
    expect(seen("warn,kafka=debug", "nats")).toBe("warn");
  });

  it("of mq_bridge is the global level, as in mq-bridge", () => {
    expect(seen("info,mq_bridge=trace")).toBe("debug");
    expect(seen("mq_bridge=error,warn", "file")).toBe("error");
  });

  it("is rejected if any level in the list is invalid", () => {
    expect(seen("info,kafka=loud")).toBeUndefined();
  });

  it("can be set with RUST_LOG", () => {
    expect(levelOf(environmentFilter({ RUST_LOG: "debug" })!)).toBe("debug");
    expect(environmentFilter({ RUST_LOG: "" })).toBeUndefined();
    expect(() => environmentFilter({ RUST_LOG: "loud" })).toThrow(/"loud" for RUST_LOG/);
  });

  it("of a module applies to that module's entries", () => {
    const filter = parseFilter("off,kafka=info")!;
    const text = logged({ filter }, (log) => {
      log.error("of nobody");
      log.module!("kafka").info("of kafka");
      log.module!("kafka").debug("of kafka, in detail");
      log.module!("nats").error("of nats");
    });
    expect(text).toBe("1970-01-01T00:00:00.000Z INFO  of kafka\n");
  });
});
