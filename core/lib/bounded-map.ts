// Bounds a map by evicting the entry that was written longest ago.

/** Moves an entry to the end of a map, and drops the oldest one if there are more than `max`. */
export function putLatest<K, V>(map: Map<K, V>, key: K, value: V, max: number): void {
  map.delete(key);
  map.set(key, value);
  if (map.size > max) map.delete(map.keys().next().value!);
}
