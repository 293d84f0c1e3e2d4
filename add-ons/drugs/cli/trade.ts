/** Commands for products, stock and orders. */
import { InvalidArgumentError, type Command } from 'commander'
import { getOrder, listStock, placeOrder } from '../client/index.ts'
import { registerProduct, setReorderLevel, settleOrder } from '../client/index.ts'
import type { DrugOrder } from '../client/index.ts'
import { integer } from '../../../cli/support/command-options.ts'
import { withPortal, type PortalOptions } from '../../../cli/support/open-portal.ts'
import { table } from '../../../cli/support/output.ts'
import { show, withExamples } from './support.ts'

type Range = { min: number; max: number }
type Terms = { seller: string; gtin: string; quantity: number; amount: number; days: number }

const NUMBER = "the order's URI, as the `po` of the shipping or receiving event gives it"
const SAMPLE_ORDER = 'urn:epcglobal:cbv:bt:9521001000000:PO-1'
const SETTLEMENTS = {
  accept: 'pay in full for a short or flagged delivery',
  refund: 'return the coins: the seller at any time, the buyer after the timeout',
} as const

function celsius(text: string): Range {
  const [, min, max] = /^(-?\d{1,3}(?:\.\d)?)\.\.(-?\d{1,3}(?:\.\d)?)$/.exec(text) ?? []
  if (min === undefined) throw new InvalidArgumentError('expected MIN..MAX, such as 2..8')
  return { min: Math.round(Number(min) * 10), max: Math.round(Number(max) * 10) }
}

function showOrder(options: PortalOptions, order: DrugOrder): void {
  const { state, amount, received, quantity, spoiled, untilMs } = order
  const coins = state === 'open' ? `in escrow until ${new Date(untilMs).toISOString()}` : state
  const bad = spoiled > 0 ? `, and ${spoiled} flagged, recalled or expired` : ''
  show(options, order, `${amount} coins ${coins}; ${received} of ${quantity} units received${bad}`)
}

export function registerTrade(drug: Command): void {
  const product = drug
    .command('product')
    .description("set a product's name and temperature range, as its manufacturer")
    .argument('<gtin>', "the product's GTIN")
    .argument('<name>', 'what patients and partners read')
    .option('--celsius <min..max>', 'the range for storage and transport (default: any)', celsius)
  withExamples(
    product,
    "product 09521004000014 'Insulin 10 ml' --celsius 2..8 --as lindqvist",
  ).action((gtin: string, name: string, options: PortalOptions & { celsius?: Range }) =>
    withPortal(options, async ({ client, at }) => {
      const params = { gtin, name, ...(options.celsius && { range: options.celsius }) }
      await registerProduct(client, at, params)
      show(options, params, 'the product is registered')
    }),
  )

  const stock = drug.command('stock').description('list the stock for each site and product')
  withExamples(stock, 'stock --as adler').action((options: PortalOptions) =>
    withPortal(options, async ({ client, at }) => {
      const answer = await listStock(client, at)
      const rows = answer.stock.map(({ site, gtin, name, usable, blocked, level, mustReorder }) =>
        [site, gtin, name, usable, blocked, level, mustReorder ? 'reorder' : ''].map((cell) =>
          String(cell ?? '-'),
        ),
      )
      const heading = ['site', 'GTIN', 'product', 'usable', 'blocked', 'level', '']
      show(options, answer, rows.length > 0 ? table([heading, ...rows]) : 'no stock')
    }),
  )

  const level = drug
    .command('level')
    .description('set the usable stock at which a site should reorder a product')
    .argument('<gln>', "the site's GLN")
    .argument('<gtin>', "the product's GTIN")
    .argument('<units>', '0 removes the level', integer(0, 2 ** 32 - 1))
  withExamples(level, 'level 9521001000000 09521004000014 5 --as adler').action(
    (site: string, gtin: string, units: number, options: PortalOptions) =>
      withPortal(options, async ({ client, at }) => {
        await setReorderLevel(client, at, { site, gtin, level: units })
        show(options, { site, gtin, level: units }, 'the level is set')
      }),
  )
  registerOrders(drug.command('order').description('order goods, and pay from escrow on receipt'))
}

function registerOrders(order: Command): void {
  order.addHelpText('after', `\nExamples:\n  stele drug order show ${SAMPLE_ORDER} --as adler`)
  const place = order
    .command('place')
    .description("lock the price from your institution's coins")
    .argument('<number>', NUMBER)
    .requiredOption('--seller <member>', "the seller's name or number")
    .requiredOption('--gtin <gtin>', 'the product')
    .requiredOption('--quantity <units>', 'how many packs', integer(1, 2 ** 32 - 1))
    .requiredOption('--amount <coins>', 'the whole price', integer(1, Number.MAX_SAFE_INTEGER))
    .option('--days <days>', 'until the timeout', integer(1, 365), 30)
  const terms = '--seller st-brigid --gtin 09521004000014 --quantity 3 --amount 90'
  withExamples(place, `order place ${SAMPLE_ORDER} ${terms} --as adler`).action(
    (number: string, options: PortalOptions & Terms) =>
      withPortal(options, async ({ client, at }) => {
        const { seller, gtin, quantity, amount, days } = options
        const params = { number, seller, gtin, quantity, amount, days }
        showOrder(options, await placeOrder(client, at, params))
      }),
  )

  for (const how of ['show', 'accept', 'refund'] as const) {
    const command = order
      .command(how)
      .description(how === 'show' ? 'show what was received and paid' : SETTLEMENTS[how])
      .argument('<number>', NUMBER)
      .option('--buyer <member>', "for the seller: the buyer's name or number")
    withExamples(command, `order ${how} ${SAMPLE_ORDER} --as adler`).action(
      (number: string, options: PortalOptions & { buyer?: string }) =>
        withPortal(options, async ({ client, at }) => {
          const name = { number, ...(options.buyer && { buyer: options.buyer }) }
          const asked =
            how === 'show' ? getOrder(client, at, name) : settleOrder(client, at, { ...name, how })
          showOrder(options, await asked)
        }),
    )
  }
}
