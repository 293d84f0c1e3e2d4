/** A sharing whose hospital has left the network. The words also fit a representative. */
export const text = {
  ended: (place: string): string =>
    `This sharing has ended, because ${place} has left the network.`,
  tookOver: (successor: string, departed: string): string =>
    `${successor} now keeps the records of ${departed}. This sharing does not pass to it unless you say so.`,
  refused: {
    all: (place: string): string =>
      `A refusal keeps all of this closed to ${place}, even if you share it. Remove the refusal first.`,
    part: (place: string): string =>
      `A refusal or a limit keeps some of this closed to ${place}, even if you share it.`,
  },
  shareSame: (place: string): string => `Share the same with ${place}`,
  choose: (place: string): string => `Choose what ${place} can see`,
  shared: (place: string): string => `You now share with ${place}, with the same limits.`,
  remove: 'Remove from this list',
  removeFor: (name: string): string => `Remove from this list: ${name}`,
  removed: 'It was removed from this list.',
}
