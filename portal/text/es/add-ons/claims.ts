import type * as en from '../../add-ons/claims.ts'
import { text as english } from '../../add-ons/claims.ts'

const SERVICES: Readonly<Record<string, string>> = {
  Visit: 'Consulta',
  'Blood draw': 'Toma de sangre',
  'Lab test': 'Prueba de laboratorio',
  'Scan or X-ray': 'Estudio de imagen',
  Vaccine: 'Vacuna',
  Procedure: 'Procedimiento',
  Medicine: 'Medicamento',
}

/** A decision is stored in English sentences. */
const DECISIONS: Readonly<Record<string, string>> = {
  'This service was already billed.': 'Este servicio ya se facturó.',
  'The plan does not list this person.': 'Esta persona no figura en el seguro.',
  'The service is dated after the patient died.':
    'La fecha del servicio es posterior a la muerte del paciente.',
  'The service was before the coverage began.': 'El servicio fue antes de empezar la cobertura.',
  'The service was after the coverage ended.': 'El servicio fue después de terminar la cobertura.',
  'No record shows a service on this day.': 'Ningún registro muestra un servicio ese día.',
  'The plan does not cover this service.': 'El seguro no cubre este servicio.',
  'The plan covers this service only for other conditions.':
    'El seguro solo cubre este servicio para otros problemas de salud.',
  'This is part of another service on the same day.': 'Es parte de otro servicio del mismo día.',
  "Covered up to the plan's price.": 'Cubierto hasta el precio que fija el seguro.',
  'Covered.': 'Cubierto.',
  'More units were billed than the plan allows.':
    'Se facturaron más unidades de las que permite el seguro.',
  'The professional and the technical part share one price.':
    'La parte profesional y la técnica comparten un solo precio.',
  'The parts of this service share one price.':
    'Las partes de este servicio comparten un solo precio.',
  'A part of this service was already billed.': 'Una parte de este servicio ya se facturó.',
  'Another component of this service got its whole price.':
    'Otro componente de este servicio recibió todo su precio.',
  'A person at the plan must check this service.':
    'Una persona del seguro debe revisar este servicio.',
  'A person at the plan set the price.': 'Una persona del seguro fijó el precio.',
  'The plan does not pay for the service in this form.':
    'El seguro no paga el servicio de esta forma.',
  'The provider has corrected or cancelled this bill.':
    'El proveedor corrigió o anuló esta factura.',
  'Some of these days were already billed.': 'Algunos de estos días ya se facturaron.',
  'On some days it is part of another service.': 'Algunos días es parte de otro servicio.',
  'Another plan has paid toward it.': 'Otro seguro contribuyó al pago.',
  'The patient pays a share.': 'El paciente paga una parte.',
}

export const text: typeof en.text = {
  title: 'Facturas',
  lead: 'Estas son las facturas que su hospital envió a su seguro de salud.',
  none: 'No tiene facturas',
  noneHint: 'Cuando su hospital facture a su seguro, lo verá aquí.',
  off: 'Su hospital no envía facturas por aquí. Esta parte está desactivada.',
  silent: (places) => `No pudimos consultar las facturas en ${places}.`,
  bill: (provider, day) => `${provider}, ${day}`,
  sentTo: (payer) => `Enviada a ${payer}.`,
  states: {
    submitted: 'En espera de revisión',
    adjudicated: 'Aceptada, aún sin pagar',
    denied: 'Rechazada',
    paid: 'Pagada',
    settled: 'Pagada',
    cancelled: 'Anulada',
  },
  service: (code) => SERVICES[english.service(code)] ?? 'Servicio',
  decision: (reason) => reason.replaceAll(/\S[^.]*\./g, (each) => DECISIONS[each] ?? each),
  corrects: 'Esta factura corrige una anterior.',
  corrected: 'Una factura más reciente corrige esta.',
  total: 'Facturado',
  planPays: 'El seguro paga',
  patientPays: 'El paciente paga',
  youPay: 'Usted paga',
  needsConsent: (payer) =>
    `${payer} necesita su permiso para revisar esta factura. Durante un año podrá leer sus facturas, consultas y procedimientos, y datos como su nombre. Puede retirar el permiso en Compartir.`,
  allow: (payer) => `Permitir que ${payer} revise mis facturas`,
  allowed: 'Su seguro ya puede revisar sus facturas.',
  dispute: 'Avisar de un problema',
  why: '¿Qué está mal en esta factura?',
  reasons: {
    'not-received': 'No recibí esta atención',
    'not-mine': 'Esta factura es de otra persona',
    'wrong-amount': 'La cantidad es incorrecta',
    'paid-before': 'Esto ya se pagó',
  },
  chooseFirst: 'Primero elija qué está mal.',
  send: 'Enviar mi aviso',
  keep: 'Volver',
  sent: 'Su aviso se guardó.',
  disputes: {
    open: 'Su seguro debe responder antes de pagar más.',
    upheld: 'Su seguro le da la razón.',
    rejected: 'Su seguro la revisó y dice que la factura es correcta.',
  },
  youSaid: (reason) => `Usted dijo: “${reason}”.`,
}
