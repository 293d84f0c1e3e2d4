import type * as en from '../../add-ons/coins.ts'
import { counted, LOCALE } from '../common.ts'

const coins = (count: number): string => counted(count, 'moneda')

export const text: typeof en.text = {
  title: 'Monedas',
  lead: 'Obtenga monedas con una cuota mensual y pague su atención con ellas.',
  off: 'Esta red no usa monedas por ahora.',
  coins,
  balance: (count) => `Tiene ${coins(count)}`,
  notOpen: 'Aún no tiene monedas',
  join: (places) =>
    `Para obtener monedas, pague la cuota en ${places}. Muestre allí su dirección de monedas.`,
  showAddress: 'Mostrar mi dirección',
  address: 'Su dirección de monedas',
  addressHint:
    'No sirve para abrir sus registros ni gastar sus monedas. Un hospital que la conozca puede ver sus pagos.',
  vouchers: 'Agradecimientos de los estudios',
  vouchersHint:
    'Si acepta estas monedas, ese hospital podrá saber cuál es su dirección de monedas.',
  unread: (places) => `No pudimos consultar sus vales en ${places}.`,
  take: (count) => `Aceptar ${coins(count)}`,
  taken: 'Las monedas ya son suyas.',
  pay: 'Pagar',
  payee: '¿A quién le paga?',
  amount: '¿Cuántas monedas?',
  amountWrong: 'Escriba un número entero, como 50.',
  when: '¿Cuándo se entregan las monedas?',
  now: 'Ahora',
  later: 'Después de mi consulta',
  laterHint: (days) =>
    `Retenemos las monedas hasta que usted lo indique. Después de ${days} días puede recuperarlas.`,
  ask: (count, place) => `¿Pagar ${coins(count)} a ${place}?`,
  askNow: 'Esto no se puede deshacer.',
  yes: 'Sí, pagar',
  no: 'Ahora no',
  paid: 'Listo. Aparece en la lista de abajo.',
  held: 'Pagos retenidos',
  heldFor: (count, place) => `${coins(count)} para ${place}`,
  heldUntil: (day) => `Puede recuperarlas desde el ${day}.`,
  release: 'Ya tuve mi consulta, pagar',
  refund: 'Recuperar',
  ended: 'Listo. Las monedas ya no están retenidas.',
  statement: 'Movimientos',
  nothing: 'Aún no hay movimientos.',
  older: (count) =>
    `El archivo también tiene ${counted(count, 'línea anterior', 'líneas anteriores')}.`,
  download: 'Descargar',
  file: 'monedas.csv',
  person: 'una persona',
  pool: 'el fondo común',
  month: (month) =>
    `de ${new Date(month).toLocaleString(LOCALE, { month: 'long', year: 'numeric', timeZone: 'UTC' })}`,
  receipt: (code) => `recibo ${code}`,
  reasons: {
    fee: 'Cuota mensual',
    purchase: 'Monedas compradas',
    burn: 'Monedas canjeadas',
    payment: 'Pago',
    hold: 'Retención',
    release: 'Pago de monedas retenidas',
    refund: 'Devolución de monedas retenidas',
    pool: 'Ayuda con una factura',
    reward: 'Recompensa de un estudio',
    claim: 'Factura al seguro',
    order: 'Pedido',
  },
  problems: {
    FEATURE_OFF: 'Esta red no usa monedas por ahora.',
    COIN_BALANCE_LOW: 'No hay suficientes monedas. No se pagó nada.',
    COIN_ACCOUNT_CLOSED:
      'Su dirección de monedas aún no está activa. Muéstrela donde se paga la cuota.',
    COIN_ADDRESS_INVALID: 'Esta no es una dirección de monedas. Revise si tiene un error.',
    COIN_MONTH_INVALID: 'Elija este mes, el próximo o uno de los últimos doce.',
    COIN_PURCHASE_LIMIT:
      'Su institución ya creó todas las monedas permitidas este mes. Confirme esta cuota el próximo mes.',
    COIN_REFERENCE_USED: 'Esto ya se pagó de otra forma. Revise los movimientos.',
    COIN_ESCROW_CLOSED: 'Estas monedas ya no están retenidas. Revise los movimientos.',
    COIN_NOT_DUE: 'Aún es pronto para recuperar estas monedas.',
  },
}
