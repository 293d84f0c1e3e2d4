import type * as en from '../../add-ons/proofs.ts'
import { coverageOf, KNOWN_VACCINES } from 'stele/portal'
import { counted, DECIMAL_SIGN } from '../common.ts'

const NAMES: Readonly<Record<string, string>> = {
  glucose: 'glucosa',
  cholesterol: 'colesterol',
  haemoglobin: 'hemoglobina',
  weight: 'peso',
  BMI: 'IMC',
  flu: 'gripe',
  measles: 'sarampión',
  tetanus: 'tétanos',
}

export const text: typeof en.text = {
  nameOf: (name) => NAMES[name] ?? name,
  statement({ kind, value }) {
    if (kind === 'age') return `Tiene ${counted(value.years, 'año')} o más`
    if (kind === 'vaccination') {
      const known = KNOWN_VACCINES.find(({ products }) => products === value.products.join(','))
      if (known !== undefined) return `Recibió la vacuna contra: ${text.nameOf(known.name)}`
      return `Recibió una de estas vacunas: ${value.products.join(', ')}`
    }
    const { comparison, limits, unit, days } = value
    const { codes, wholeTest: name = codes } = coverageOf(value)
    const numbers = limits.join(' y ').replaceAll('.', DECIMAL_SIGN)
    return `Último resultado de ${text.nameOf(name)}: ${text.comparisons[comparison].toLowerCase()} ${numbers} ${unit}, de hace ${counted(days, 'día')} como máximo`
  },
  coverage({ kind, value }) {
    if (kind !== 'result') return undefined
    const { codes, isSeveral, partOfTest } = coverageOf(value)
    const covered = isSeveral
      ? `Abarca ${codes}, con los resultados convertidos a ${value.unit}.`
      : `Abarca solo ${codes}.`
    const others =
      partOfTest === undefined ? '' : ` Hay otros códigos de ${text.nameOf(partOfTest)}.`
    return `${covered}${others} No cuenta un resultado más reciente con otro código.`
  },
  title: 'Demostrar un dato',
  lead: 'Demuestre que un dato de su expediente es cierto, sin dar su nombre ni su expediente.',
  what: '¿Qué dato?',
  kinds: {
    age: 'Edad',
    result: 'Un resultado',
    vaccination: 'Una vacuna',
    request: 'Responder a una solicitud',
  },
  years: 'Edad mínima, en años',
  test: 'Prueba',
  comparison: 'El último resultado es',
  comparisons: { under: 'Menor que', over: 'Mayor que', between: 'Entre' },
  limit: (unit) => `Número (${unit})`,
  upperLimit: (unit) => `Y (${unit})`,
  days: 'De hace cuántos días, como máximo',
  vaccine: 'Contra',
  request: 'Enlace de la solicitud',
  requestHint: 'Pegue el enlace de la persona que se lo pide.',
  asked: 'Alguien le pide demostrar esto',
  askedHint: 'Continúe solo si quiere que lo sepa. Puede decir que no.',
  hospital: 'De su expediente en',
  shows: 'El comprobante muestra este dato, su hospital y la fecha de hoy. Nada más.',
  read: 'Leer la solicitud',
  make: 'Crear el comprobante',
  making: 'Creando el comprobante…',
  ready: 'Su comprobante está listo',
  readyHint: 'Envíe el enlace o el archivo. Sirve al menos dos días y no se puede retirar.',
  link: 'Enlace',
  copy: 'Copiar el enlace',
  copied: 'Copiado.',
  save: 'Guardar como archivo',
  fileName: 'comprobante.txt',
  another: 'Crear otro',
  toCheck: 'Verificar el comprobante de alguien',

  checkTitle: 'Verificar un comprobante',
  checkLead:
    'No necesita una cuenta. El comprobante se verifica en este dispositivo y no se envía a ningún lado.',
  ask: 'Pedir un comprobante',
  askHint:
    'Un comprobante hecho para su solicitud no puede ser una copia vieja. Use cada solicitud una sola vez.',
  makeRequest: 'Crear una solicitud',
  sendRequest:
    'Envíe este enlace a la persona y guárdelo hasta que responda. Ella puede abrirlo, o pegarlo en Comprobantes, en el portal de su propio hospital.',
  check: 'Verificar el comprobante',
  checking: 'Verificando…',
  proof: 'Enlace del comprobante',
  proofFile: 'O el archivo del comprobante',
  proofFileHint:
    'Puede demostrar un dato, una actividad, una transacción, una entrada del libro de la red o una medición.',
  ownRequest: 'Enlace de su solicitud',
  ownRequestHint: 'Déjelo vacío si no creó una solicitud.',
  holds: 'El comprobante es válido',
  from: 'Hospital',
  on: 'Era cierto el',
  until: 'Válido hasta',
  fresh: 'Se hizo para su solicitud. No vuelva a usar esa solicitud.',
  replayable:
    'No se verificó ninguna solicitud, así que podría ser una copia del comprobante de otra persona.',
  notWho: 'Un paciente creó este comprobante. No demuestra quién se lo dio a usted.',

  problems: {
    FEATURE_OFF: 'Los comprobantes no están activados en esta red.',
    FACT_INPUT_INVALID: 'Revise los números o el enlace de la solicitud e inténtelo de nuevo.',
    FACT_STATEMENT_FALSE: 'Su expediente no muestra esto, así que no podemos crear un comprobante.',
    FACT_LIBRARY_STOPPED: 'Vuelva a cargar esta página e inténtelo de nuevo.',
    absent: 'Este hospital no tiene registro de esto, así que no podemos crear un comprobante.',
    old: 'Su último resultado es demasiado antiguo para este comprobante.',
    unit: 'Su último resultado está en otras unidades, así que no podemos compararlo.',
    unclear: 'Su último resultado no es un número exacto y definitivo, así que no podemos usarlo.',
    unreadable: 'El hospital no puede leer todo su expediente ahora. Inténtelo más tarde.',
    release: 'Este hospital debe actualizar su programa para poder demostrar esta prueba.',
    PROOF_FACT_TOO_LARGE: 'Este archivo es demasiado grande para ser un comprobante.',
    PROOF_FACT_MALFORMED: 'Este comprobante no está completo. Pídalo de nuevo.',
    PROOF_FACT_EXPIRED: 'Este comprobante venció. Pida uno nuevo.',
    PROOF_FACT_OTHER_CHALLENGE: 'Este comprobante no se hizo para su solicitud. No lo acepte.',
    CODEC_TOO_LARGE: 'Este archivo es demasiado grande para ser un comprobante.',
    CODEC_NOT_CANONICAL: 'Otro programa reescribió este comprobante. Pida el archivo original.',
    RECEIPT_NOT_FINAL:
      'Esto se guardó antes de que los hospitales lo firmaran. Pida una copia nueva.',
    CLIENT_BLOCK_SUPERSEDED:
      'Los hospitales descartaron esta parte del libro de la red tras una avería. No acepte este comprobante.',
    PROOF_WRONG_CHAIN: 'Este comprobante es de otra red de hospitales.',
  },
  unreadable:
    'Esto no es un comprobante, o está dañado. Pida el archivo original. Un recibo de permiso o ' +
    'una copia de registros no es un comprobante.',
  notAnAnswer:
    'Esto no responde a su solicitud. Para verificarlo por separado, borre primero el enlace de su solicitud.',
  notTrue: 'Este comprobante no es válido. No lo acepte.',
}
