/** Returns the value for `key`, creating it if necessary. */
export function getOrCreate<V>(map: Map<string, V>, key: string, create: () => V): V {
  if (!map.has(key)) map.set(key, create());
  return map.get(key) as V;
}
