import type * as en from '../requests.ts'

export const text: typeof en.text = {
  title: 'Solicitudes',
  lead: 'Estas personas piden ver sus registros. Pedirlo no les da acceso.',
  none: 'Nadie espera una respuesta',
  unread: (places) => `No pudimos consultar las solicitudes en ${places}.`,
  why: 'Para qué',
  howLong: 'Por cuánto tiempo',
  asked: 'Fecha',
  lookedFor: 'Número de paciente',
  message: 'Mensaje',
  caution: 'Acepte solo si conoce a esta persona o esperaba la solicitud.',
  accept: 'Elegir qué compartir',
  acceptFor: (name) => `Elegir qué compartir con ${name}`,
  decline: 'Decir que no',
  declineFor: (name) => `Decir que no a ${name}`,
  declined: 'Usted dijo que no. No se avisa a esa persona.',
  purposes: { TREAT: 'Su atención médica', HRESCH: 'Investigación', PUBHLTH: 'Salud pública' },
}
