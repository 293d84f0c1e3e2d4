/** The tour of a sample network. */
export const text = {
  name: 'Tour',
  title: 'Stele in five minutes',
  what: 'Stele lets hospitals share medical records with the patient’s consent. Each consent and each read goes into a ledger that they keep together, and that none of them can change alone.',
  plan: 'You will share records as Ana, read them as Dr Rao, find that read in the ledger, and stop one of the servers.',
  noCast:
    'The tour needs Ana and Dr Rao, and this network is too small to have both. “stele up” starts one that does.',
  begin: 'Begin as Ana',
  heading: (at: number, count: number, title: string): string =>
    `Tour, ${at} of ${count}: ${title}`,
  leave: 'Leave',
  finish: 'Finish the tour',
  goThere: 'Go to this step’s screen',
  continueAs: { ana: 'Continue as Ana', rao: 'Continue as Dr Rao' },
  partlyEnglish: 'Staff screens are partly in English. Outside the tour they open only in English.',
  share: {
    title: 'Share',
    task: 'You are Ana, a patient. Choose “Share my records”, type “Rao”, pick him, and keep the suggested answers.',
    done: 'Ana’s consent is in the ledger. Her own keys signed it.',
    already: 'Ana already shares her records with Dr Rao, so this step is done.',
  },
  read: {
    title: 'Read',
    task: 'You are Dr Rao, at another clinic. Choose Ana Silva, and then “Open”.',
    done: 'This is Ana’s chart. The network checked her consent and recorded the read before it released the keys. Below, her two hospitals disagree about a dose.',
  },
  refused:
    'Ana’s choices do not let Dr Rao read this. As Ana, share with him again, or end what keeps him out.',
  activity: {
    title: 'See who read',
    task: 'You are Ana again. Her activity lists every read. Open the newest one by Dr Rao.',
  },
  block: {
    title: 'See the block',
    task: 'Ana sees who read what, and why. Now choose “Open block”, under “Proof” at the end of this page.',
    done: 'This block of the ledger holds the read. The institutions signed it, and this browser checked their signatures.',
  },
  stop: {
    title: 'Stop a node',
    task: (name: string): string =>
      `Each institution runs a server, its node. Stop that of ${name}: run this in a new terminal, on the computer that runs Stele. You can start it again at the end.`,
    isDown: (names: string): string =>
      `${names}: the node has stopped. See it on the Network page.`,
    done: (names: string): string => `${names} is down, and the other nodes go on.`,
    tooSmall:
      'This network needs all its nodes, so stopping one would stop reading. The four nodes of “stele up” survive the loss of one.',
    halted: 'Too many nodes are down, so reading has stopped. Start one again.',
  },
  readAgain: 'Read the chart again',
  nodeDown: {
    title: 'Read with a node down',
    task: 'Choose Ana Silva again, and then “Open”.',
    done: 'The chart opened with a node down. That is the end of the tour.',
    allUp: 'All nodes are running again.',
  },
  restart: (name: string): string =>
    `This command starts the node of ${name} again. It runs until you press Ctrl-C.`,
  openNetwork: 'Open the Network page',
  copy: 'Copy',
  copied: 'Copied',
}
