// The order in which users see commands. It goes by importance, whereas the list
// of features goes by dependency. Listing a new entry here is optional: it comes last otherwise.

/** By the first word of the command. */
export const COMMAND_ORDER: string = `serve init service config reload notify status ready backup
  restore cert recall account order eab stats revoke mail-reply ca log cluster node operator audit
  sim completion`;

/** A stable sort by the position of each item's key among the words of `order`. */
export function inOrder<T>(order: string, items: readonly T[], key: (item: T) => string): T[] {
  const ranks = new Map(order.split(/\s+/).map((word, rank) => [word, rank]));
  const rank = (item: T): number => ranks.get(key(item)) ?? ranks.size;
  return items.toSorted((left, right) => rank(left) - rank(right));
}
