import type * as en from '../contacts.ts'
import { counted } from './common.ts'

export const text: typeof en.text = {
  title: 'Mis contactos de emergencia',
  lead: 'Pueden pedir leer sus registros en una emergencia y ayudarle si pierde su cuenta. Usted siempre tiene tiempo para decir que no.',
  threshold: 'Cuántos deben estar de acuerdo',
  outOf: (needed, all) => `${needed} de ${all}`,
  delay: (minutes) =>
    `Si sus contactos piden leer sus registros, usted tiene ${minutes < 120 ? counted(minutes, 'minuto') : `${Math.round(minutes / 60)} horas`} para impedirlo.`,

  differs: 'Estas opciones no son iguales en todos sus hospitales.',
  backIn: 'Si pierde su teléfono y su código, ¿quién puede devolverle el acceso?',
  officersToo: 'Mis contactos o mi hospital',
  officersTooHint:
    'Dos responsables deben comprobar quién es usted. Usted o un contacto pueden detenerlos.',
  contactsOnly: 'Solo mis contactos',
  contactsOnlyHint:
    'Si no pueden ayudarle, se queda sin acceso. El hospital tampoco podrá nombrar a alguien que actúe por usted.',
  saveRules: 'Guardar',
  helping: 'A quién ayudo',
  helpingLead: 'Para ayudar a alguien, abra el enlace que le dé esa persona o su hospital.',
  represented: 'Personas por quienes actúa',
  representedLead: 'Para abrir sus registros, pulse “Cambiar de persona”, arriba.',
  resign: (name) => `Dejar de actuar por ${name}`,
  resignHint:
    'Ya no podrá leer ni compartir sus registros. Lo que compartió sigue compartido. Solo esa persona o el hospital pueden volver a nombrarle.',
  resignYes: 'Sí, dejar de actuar',
  people: 'Personas de quienes usted es contacto',
  notLive: 'Esta lista ya no se actualiza sola. Ábrala de nuevo para ver las novedades.',
  nobody: 'Aún no es el contacto de nadie',
  ask: 'Pedir acceso de emergencia',
  approve: 'Aprobar el acceso de emergencia',
  askTitle: '¿Es una emergencia?',
  askHint: 'Se avisa de inmediato a esta persona y a su hospital, y ella puede impedirlo.',
  askConfirm: 'Sí, continuar',
  asked: 'Su solicitud quedó registrada.',
  collecting: (count, needed) =>
    `Se pidió acceso de emergencia. Contactos de acuerdo: ${count} de ${needed}.`,
  waiting: (when) =>
    `Hay suficientes contactos de acuerdo. Si nadie lo impide, el acceso empieza: ${when}.`,
  ready: (when) =>
    `Los contactos que lo aprobaron pueden leer los registros. Esto termina: ${when}.`,
  read: 'Leer los registros',
  reason: '¿Por qué necesita los registros de esta persona?',
  reasonHint: 'Ella verá esto.',
  opening: 'Abriendo los registros…',
  recordsOf: (name) => `Registros de ${name}`,
  recordsTab: 'Registros',
  partial: 'Puede haber registros privados ocultos. Que algo no aparezca aquí no lo descarta.',
  close: 'Cerrar los registros',
}
