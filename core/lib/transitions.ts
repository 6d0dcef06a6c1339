// The transition table of a state machine: for each state, where each event leads.
// The first state is the initial one. An event that a state does not list changes nothing.

export type Transitions<State extends string = string, Event extends string = string> = {
  readonly [S in State]: { readonly [E in Event]?: State };
};
