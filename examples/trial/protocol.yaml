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
