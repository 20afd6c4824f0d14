import { type ConnectorContext, sessionKey } from "@mqb/sdk";
import type { CommandWriter } from "./command-writer.ts";
import type { Client } from "./connection.ts";
import { type Argument, byteLengthOf } from "./resp.ts";

/** The arguments of one XADD. */
export interface Addition {
  readonly stream: string;
  readonly id: string;
  readonly fields: readonly Argument[];
}

/** ARGV has the number of arguments of each XADD, followed by them. Returns how many succeeded before the first error. */
const SCRIPT = `
local at, added = 1, 0
while at <= #ARGV do
  local last = at + ARGV[at]
  if type(redis.pcall('XADD', KEYS[1], unpack(ARGV, at + 1, last))) ~= 'string' then break end
  at, added = last + 1, added + 1
end
return added`;

/** Limits the time for which one call blocks the server. */
const MAX_ARGUMENTS = 32_768;
/** Lua's `unpack` returns fewer than 8,000 values. */
const MAX_ENTRY_VALUES = 1000;
/** Copying a larger entry into Lua costs more than a command of its own. */
const MAX_ENTRY_LENGTH = 8192;
const UNAVAILABLE = /^(?:NOPERM|ERR|NOSCRIPT)/;
const UNSUPPORTED = sessionKey("redis scripts unsupported");

/**
 * Returns a function that adds the leading small entries of one stream with a single script call, and resolves with their
 * number. The caller sends the others as commands, so every error that it reports is the server's reply to a plain XADD.
 * It is for a cluster, where commands cannot be pipelined. A script takes the server about twice as long as its commands.
 * @param options The arguments between the key and the id.
 */
export function addWithScript(
  commands: CommandWriter,
  options: readonly string[],
  { client, log, session }: Pick<ConnectorContext<unknown, Client>, "client" | "log" | "session">,
): (additions: readonly Addition[]) => Promise<number> {
  let isUsable = !session.has(UNSUPPORTED);
  let hasWorked = false;
  return async (additions) => {
    if (!isUsable || additions.length < 2) return 0;
    const key = additions[0]!.stream;
    const args: Argument[] = [];
    let count = 0;
    for (const { stream, id, fields } of additions) {
      if (stream !== key || args.length >= MAX_ARGUMENTS || !isSmall(fields)) break;
      args.push(String(options.length + 1 + fields.length), ...options, id, ...fields);
      count += 1;
    }
    if (count < 2) return 0;
    try {
      const added = (await commands.call(client, ["eval", SCRIPT, "1", key], args)) as number;
      hasWorked = true;
      return added;
    } catch (error) {
      // A failover is not a reason to do without scripts, on which the speed of a cluster depends.
      if (!UNAVAILABLE.test((error as Error).message)) throw error;
      isUsable = false;
      if (!hasWorked) session.set(UNSUPPORTED, true);
      log.debug("the server rejected EVAL; sending one command per entry");
      return 0;
    }
  };
}

function isSmall(fields: readonly Argument[]): boolean {
  if (fields.length > MAX_ENTRY_VALUES) return false;
  return fields.reduce((sum, field) => sum + byteLengthOf(field), 0) <= MAX_ENTRY_LENGTH;
}
