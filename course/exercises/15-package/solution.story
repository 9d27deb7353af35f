deploy all
settle
