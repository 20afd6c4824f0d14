import { type OpenContext, sessionKey } from "@mqb/sdk";
import { type Client, isCluster } from "./connection.ts";
import type { Value } from "./convert.ts";

/** The arguments of one XADD. */
export interface Addition {
  readonly stream: string;
  readonly id: string;
  readonly fields: readonly Value[];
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
 * @param options The arguments between the key and the id.
 */
export function addWithScript(
  client: Client,
  options: readonly string[],
  { log, session }: Pick<OpenContext, "log" | "session">,
): (additions: readonly Addition[]) => Promise<number> {
  let isUsable = !session.has(UNSUPPORTED);
  let hasWorked = false;
  return async (additions) => {
    if (!isUsable || additions.length < 2) return 0;
    const key = additions[0]!.stream;
    const args: Value[] = [SCRIPT, "1", key];
    let count = 0;
    for (const { stream, id, fields } of additions) {
      if (stream !== key || args.length >= MAX_ARGUMENTS || !isSmall(fields)) break;
      args.push(String(options.length + 1 + fields.length), ...options, id, ...fields);
      count += 1;
    }
    if (count < 2) return 0;
    try {
      const added = (await client.call("eval", args)) as number;
      hasWorked = true;
      return added;
    } catch (error) {
      // A failover is not a reason to do without scripts, on which the speed of a cluster depends.
      if (isCluster(client) && !UNAVAILABLE.test((error as Error).message)) throw error;
      isUsable = false;
      // Remembered across reconnects, because a proxy may respond to EVAL by closing the connection.
      if (!hasWorked) session.set(UNSUPPORTED, true);
      if ((error as Error).name !== "ReplyError") throw error;
      log.debug("the server rejected EVAL; sending one command per entry");
      return 0;
    }
  };
}

function isSmall(fields: readonly Value[]): boolean {
  return fields.length <= MAX_ENTRY_VALUES && fields.reduce((sum, { length }) => sum + length, 0) <= MAX_ENTRY_LENGTH;
}
