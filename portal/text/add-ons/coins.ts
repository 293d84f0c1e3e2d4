/** The words of the coin pages. */
import { LOCALE } from '../common.ts'

const coins = (count: number): string =>
  `${count.toLocaleString(LOCALE)} ${Math.abs(count) === 1 ? 'coin' : 'coins'}`

export const text = {
  title: 'Coins',
  lead: 'Earn coins with a monthly fee, and pay for care with them.',
  off: 'This network does not use coins now.',
  coins,
  balance: (count: number): string => `You have ${coins(count)}`,
  notOpen: 'You have no coins yet',
  join: (places: string): string =>
    `To get coins, pay the fee at ${places}. Show them your address.`,
  showAddress: 'Show my address',
  address: 'Your coin address',
  addressHint:
    'It cannot open your records or spend your coins. A hospital that knows it can see your payments.',
  vouchers: 'Thanks from studies',
  vouchersHint: 'When you take these coins, that hospital can tell which coin address is yours.',
  unread: (places: string): string => `We could not ask ${places} for your vouchers.`,
  take: (count: number): string => `Take ${coins(count)}`,
  taken: 'The coins are yours now.',
  pay: 'Pay',
  payee: 'Who do you pay?',
  amount: 'How many coins?',
  amountWrong: 'Write a whole number, such as 50.',
  when: 'When do they get the coins?',
  now: 'Now',
  later: 'After my visit',
  laterHint: (days: number): string =>
    `We hold the coins until you say so. After ${days} days you can take them back.`,
  ask: (count: number, place: string): string => `Pay ${coins(count)} to ${place}?`,
  askNow: 'You cannot undo this.',
  yes: 'Yes, pay',
  no: 'Not now',
  paid: 'Done. It is on your list below.',
  held: 'Held payments',
  heldFor: (count: number, place: string): string => `${coins(count)} for ${place}`,
  heldUntil: (day: string): string => `You can take them back from ${day}.`,
  release: 'I had my visit, pay now',
  refund: 'Take back',
  ended: 'Done. The coins are no longer held.',
  statement: 'Statement',
  nothing: 'Nothing has happened yet.',
  older: (count: number): string => `The file also has ${count} older lines.`,
  download: 'Download',
  file: 'coins.csv',
  person: 'a person',
  pool: 'the shared pool',
  month: (month: string): string =>
    `for ${new Date(month).toLocaleString(LOCALE, { month: 'long', year: 'numeric', timeZone: 'UTC' })}`,
  receipt: (code: string): string => `receipt ${code}`,
  reasons: {
    fee: 'Monthly fee',
    purchase: 'Coins bought',
    burn: 'Coins cashed in',
    payment: 'Payment',
    hold: 'Held',
    release: 'Held coins paid',
    refund: 'Held coins given back',
    pool: 'Help with a bill',
    reward: 'Reward from a study',
    claim: 'Claim',
    order: 'Order',
  },
  problems: {
    FEATURE_OFF: 'This network does not use coins now.',
    COIN_BALANCE_LOW: 'There are not enough coins. Nothing was paid.',
    COIN_ACCOUNT_CLOSED: 'Your coin address is not open yet. Show it where the fee is paid.',
    COIN_ADDRESS_INVALID: 'This is not a coin address. Check it for a typo.',
    COIN_MONTH_INVALID: 'Choose this month, the next, or one of the last twelve.',
    COIN_PURCHASE_LIMIT:
      'Your institution has made all the coins that it may this month. Confirm this fee next month.',
    COIN_REFERENCE_USED: 'This was paid before in another way. Check the statement.',
    COIN_ESCROW_CLOSED: 'These coins are no longer held. Check the statement.',
    COIN_NOT_DUE: 'It is too early to take these coins back.',
  } as Readonly<Record<string, string>>,
}

export const staff = {
  lead: "The institution's own coins.",
  balance: (count: number): string => `Balance: ${coins(count)}`,
  confirm: 'Confirm a fee',
  confirmHint: 'Confirm only money that has arrived. Keep the address out of the patient record.',
  address: 'Coin address',
  month: 'Month',
  submit: 'Confirm',
  confirmed: 'The fee is confirmed, and the coins are credited.',
  before: 'This month was confirmed before. Nothing changed.',
  omitted: 'For the whole statement, run: stele coin institution statement --csv',
}
