# Draws the results of bench/workloads: Gramme's CPU time per operation relative to the other system. Usage:
#   gnuplot -e "table='FILE'; picture='FILE'; other='Valkey'" bench/workloads.gnuplot
set terminal svg size 720,420 font "sans-serif,12" background rgb "white"
set output picture
set title "CPU time per operation: three Gramme nodes / ".other." with two replicas"
set xrange [0:*]
set offsets 0, 0.5, 0.6, 0.6
set yrange [*:*] reverse
set grid xtics
set ytics scale 0
unset key
set arrow from 1, graph 0 to 1, graph 1 nohead front dashtype 2

plot table using ($2 / 2):0:($2 / 2):(0.35):ytic(1) with boxxyerror fill solid noborder lc rgb "#2050b0", \
     table using 2:0:(sprintf("%.1f", $2)) with labels left offset 0.5, 0
