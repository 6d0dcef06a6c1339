// What instrumented code calls in place of `<`, `<=`, `>` and `>=`.
// A shifted bound matters only to equal operands, so only those reach its site.

type Comparison = (left: number, right: number, isInclusive: boolean, site: number) => boolean;

export function switchedComparisons(
  isOn: (site: number) => boolean,
): Record<'isBelow' | 'isAbove', Comparison> {
  const isBelow: Comparison = (left, right, isInclusive, site) =>
    left < right || (left <= right && isOn(site) !== isInclusive);
  return {
    isBelow,
    isAbove: (left, right, isInclusive, site) => isBelow(right, left, isInclusive, site),
  };
}
