# A made-up trial for the network of `stele up`. See docs/add-ons/trials.md.
name: SLEEP-2
title: Morning light for better sleep
summary: >
  We want to find out whether bright light in the morning helps people sleep. You would sit by a
  lamp for 30 minutes a day, for 8 weeks, and visit us twice. The lamp can give you a headache.
eligibility: Adults who have slept badly for three months or more.
conditions: [Insomnia]
interventions: [Bright light, Dim light]
start: 2027-03
sites: [1, 3]
windowDays: 7
outcomes:
  primary:
    - measure: Total sleep time
      timeFrame: Week 8
  secondary:
    - measure: Daytime sleepiness
      timeFrame: Week 8
    - measure: Night-time awakenings
      timeFrame: Week 4
forms:
  - name: week-4
    title: Visit in week 4
    fields:
      - { name: hours, label: Sleep a night, type: number, unit: hours, min: 0, max: 24 }
      - { name: awake, label: Awakenings a night, type: integer, min: 0, max: 30, optional: true }
      - {
          name: headache,
          label: Headache,
          type: choice,
          choices: [none, mild, severe],
          optional: true,
        }
  - name: week-8
    title: Visit in week 8
    fields:
      - { name: hours, label: Sleep a night, type: number, unit: hours, min: 0, max: 24 }
      - {
          name: sleepiness,
          label: Daytime sleepiness,
          type: integer,
          unit: points,
          min: 0,
          max: 24,
        }
      - { name: notes, label: Notes, type: text, optional: true }
