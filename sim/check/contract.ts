// The rules of "What a client can rely on" in docs/internals/reference/guarantees.md, as violations name them.

export const CONTRACT = {
  oneNode: 'a response reflects every write that its node had stored',
  sessions: 'a nonce carries its session to every node',
  absence: 'a record is reported missing only after fresh answers from all reachable members',
  acknowledgements: 'an acknowledged write is on two disks',
  switching: 'no node shows an earlier status than another has acknowledged',
} as const;
