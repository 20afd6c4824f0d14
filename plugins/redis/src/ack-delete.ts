import type { Client } from "./connection.ts";
import { ignore } from "./errors.ts";

/** XACKDEL with ACKED, for servers before Redis 8.2. Ids are compared as padded strings, because Lua has only doubles. */
const SCRIPT = `
local function rank(id)
  return (string.gsub(id, '%d+', function(part) return string.rep('0', 20 - #part) .. part end))
end
local groups = {}
for _, fields in ipairs(redis.call('XINFO', 'GROUPS', KEYS[1])) do
  local group = {}
  for i = 1, #fields, 2 do group[fields[i]] = fields[i + 1] end
  groups[group['name']] = rank(group['last-delivered-id'])
end
for i = 2, #ARGV do
  local id = ARGV[i]
  local isDone = redis.call('XACK', KEYS[1], ARGV[1], id) == 1
  for name, delivered in pairs(groups) do
    isDone = isDone and delivered >= rank(id) and #redis.call('XPENDING', KEYS[1], name, id, id, 1) == 0
  end
  if isDone then redis.call('XDEL', KEYS[1], id) end
end`;

/** Returns a function that acknowledges entries, and deletes those that every group of the stream has acknowledged. */
export function ackAndDelete(client: Client, stream: string, group: string): (ids: readonly string[]) => Promise<void> {
  let hasCommand = true;
  return async (ids) => {
    if (hasCommand) {
      const args = [stream, group, "ACKED", "IDS", ids.length, ...ids];
      if (await client.call("xackdel", args).catch(ignore("ERR unknown command"))) return;
      hasCommand = false;
    }
    await client.call("eval", [SCRIPT, 1, stream, group, ...ids]);
  };
}
