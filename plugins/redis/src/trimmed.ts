import type { Client } from "./connection.ts";
import { isReply } from "./errors.ts";

/**
 * If no entry that the group has read is left, every removed entry beyond its `entries-read` was unread. Moving that counter
 * past them reports each loss once, and gives a new group, which has no counter, its starting value. Ids are padded so that
 * they compare as strings. Redis 6 has no such counters.
 */
const COUNT_TRIMMED = `
local function record(list)
  local fields = {}
  for i = 1, #list, 2 do fields[list[i]] = list[i + 1] end
  return fields
end
local function padded(id)
  return (id:gsub('%d+', function(part) return string.rep('0', 20 - #part) .. part end))
end

local stream = record(redis.call('XINFO', 'STREAM', KEYS[1]))
if not stream['entries-added'] then return false end
local removed = stream['entries-added'] - stream['length']
for _, fields in ipairs(redis.call('XINFO', 'GROUPS', KEYS[1])) do
  local group = record(fields)
  local position, read = group['last-delivered-id'], group['entries-read']
  local isBeforeFirst = stream['length'] == 0 or padded(position) < padded(stream['first-entry'][1])
  local isAhead = padded(position) > padded(stream['last-generated-id'])
  if group['name'] == ARGV[1] and isBeforeFirst and not isAhead and (not read or read < removed) then
    redis.call('XGROUP', 'SETID', KEYS[1], ARGV[1], position, 'ENTRIESREAD', string.format('%d', removed))
    return { read and removed - read or 0, position }
  end
end
return { 0, '' }`;

interface Trimmed {
  readonly count: number;
  /** The id of the last entry that the group has received. */
  readonly after: string;
}

/**
 * Counts the entries that were removed before the group received them. Send it before each read, because a read can move the
 * group's counter past the gap.
 * @returns `undefined` if the server cannot tell, or does not allow the commands.
 */
export async function countTrimmed(client: Client, stream: string, group: string): Promise<Trimmed | undefined> {
  try {
    const reply = (await client.eval(COUNT_TRIMMED, 1, stream, group)) as [count: number, after: string] | null;
    return reply ? { count: reply[0], after: reply[1] } : undefined;
  } catch (error) {
    if (isReply(error)) return undefined;
    throw error;
  }
}
