/** Joins batches until they have at least `size` payloads, for the plain loop of a sink with a larger default batch size. */
export function* regroup(batches, size) {
  let group = [];
  for (const batch of batches) {
    group.push(...batch);
    if (group.length < size) continue;
    yield group;
    group = [];
  }
  if (group.length > 0) yield group;
}
