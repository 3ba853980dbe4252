# Draws `bench/workloads --scaling`: the cost of an operation and of a key, by number of keys. Usage:
#   gnuplot -e "table='FILE'; picture='FILE'" bench/scale.gnuplot
set terminal svg size 960,400 font "sans-serif,12" background rgb "white"
set output picture
set multiplot layout 1,2
set logscale x 10
set xrange [*<30000:15000000<*] noextend
set xtics ("50,000" 50000, "300,000" 300000, "a million" 1000000, "ten million" 10000000)
set xlabel "keys of 100 B"
set yrange [0:*]
set grid
set key outside bottom center horizontal samplen 2

red = "#b03030"
blue = "#2050b0"
of(engine, value) = strcol(1) eq engine ? value : 1/0

set title "µs of CPU for an operation, pipeline 16"
plot table using 2:(of("rocksdb", $4)) with linespoints lw 2 lc rgb red pt 7 ps 0.7 title "SET, rocksdb", \
     table using 2:(of("memory", $4)) with linespoints lw 2 lc rgb blue pt 7 ps 0.7 title "SET, memory", \
     table using 2:(of("rocksdb", $6)) with linespoints lc rgb red pt 6 ps 0.7 title "GET, rocksdb", \
     table using 2:(of("memory", $6)) with linespoints lc rgb blue pt 6 ps 0.7 title "GET, memory"

set logscale y 10
set yrange [100:2000]
set title "bytes of memory for a key, at each node"
plot table using 2:(of("rocksdb", $9)) with linespoints lw 2 lc rgb red pt 7 ps 0.7 title "rocksdb", \
     table using 2:(of("memory", $9)) with linespoints lw 2 lc rgb blue pt 7 ps 0.7 title "memory"
