// Caches the results of pure functions. A search reaches the same node in very many states, so most
// of its calls repeat earlier ones.

interface Cache<Key, Value> {
  get(key: Key): Value | undefined;
  set(key: Key, value: Value): unknown;
}

/** The cached value for `key`, which is computed on first use. */
export function memo<Key, Value extends object | string>(
  cache: Cache<Key, Value>,
  key: Key,
  compute: () => Value,
): Value {
  let value = cache.get(key);
  if (value === undefined) cache.set(key, (value = compute()));
  return value;
}
