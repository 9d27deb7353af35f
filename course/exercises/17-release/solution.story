settle
promote rollout
settle
