# Made-up results that switch the primary outcome, for `stele trial report` to find.
outcomes:
  primary:
    - measure: Daytime sleepiness
      timeFrame: Week 8
  secondary:
    - measure: Total sleep time
      timeFrame: Week 8
    - measure: Night-time awakenings
      timeFrame: Week 4
